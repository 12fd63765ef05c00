---
- name: upgrade | stage | Pin the images in use
  quorum.kubeadm.image_pins:
    running: true

- name: upgrade | stage | Copy the binaries
  ansible.builtin.import_tasks: ../software/fetch.yml

- name: upgrade | stage | Import the images
  ansible.builtin.import_tasks: ../software/load_images.yml
