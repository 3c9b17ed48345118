# The lab has a random name, so that `destroy` cannot remove another one.
# The lookup generates the letters once, and keeps them in the scenario's own directory.
lab_name_file: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/lab-name"
lab_name: "molecule-{{ lookup('ansible.builtin.password', lab_name_file, chars=['ascii_lowercase'], length=12) }}"
