---
- name: software | load_images | Import the images from the bundle, or pull them
  ansible.builtin.include_tasks:
    file: "{{ 'bundle' if kube_source | default('public') == 'bundle' else 'published' }}_images.yml"
