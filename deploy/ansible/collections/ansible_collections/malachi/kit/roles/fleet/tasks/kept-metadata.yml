---
# An earlier name, which custom playbooks may import.
- name: Run fetch-metadata-snapshot
  ansible.builtin.import_tasks: fetch-metadata-snapshot.yml
