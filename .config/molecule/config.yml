---
# Shared by all scenarios: the lab provides the nodes, Ansible uses the project's ansible.cfg, and testinfra verifies.
# A scenario's molecule.yml usually only names its nodes. Outside a Git checkout, Molecule finds this file through the
# link extensions/molecule/config.yml.
driver:
  name: default
prerun: false
role_name_check: 0
dependency:
  name: shell
  command: python3 -m tests.scenario build ${MOLECULE_SCENARIO_NAME}
provisioner:
  name: ansible
  env:
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
    # Molecule's idempotence check parses the output of the default callback.
    ANSIBLE_STDOUT_CALLBACK: default
    # The first step destroys nodes, and a new checkout has no inventory for them yet.
    ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: "false"
    SCENARIO_DIRECTORY: ${MOLECULE_PROJECT_DIRECTORY}/.build/molecule/${MOLECULE_SCENARIO_NAME}
  playbooks:
    create: ${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/create.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/destroy.yml
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/.build/molecule/${MOLECULE_SCENARIO_NAME}/hosts.yml
verifier:
  name: testinfra
  options:
    ssh-config: ${MOLECULE_PROJECT_DIRECTORY}/.build/molecule/${MOLECULE_SCENARIO_NAME}/ssh_config
    rootdir: ${MOLECULE_PROJECT_DIRECTORY}
    config-file: ${MOLECULE_PROJECT_DIRECTORY}/pyproject.toml
    color: "no"
scenario:
  destroy_sequence: [destroy]
  # destroy runs before create, because a killed run leaves Molecule's state saying that the nodes exist.
  test_sequence: [dependency, destroy, create, prepare, converge, idempotence, verify, destroy]
