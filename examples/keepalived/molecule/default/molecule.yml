# The default driver leaves the machines to create.yml and destroy.yml.
driver:
  name: default

ansible:
  env:
    ANSIBLE_ROLES_PATH: ${MOLECULE_PROJECT_DIRECTORY}/..

prerun: false  # the role is not from Ansible Galaxy

scenario:
  create_sequence: [create]
  converge_sequence: [create, converge]
  destroy_sequence: [destroy]
  test_sequence: [destroy, create, converge, idempotence, side_effect, verify, destroy]
