---
# Installs the unit malachi_service. An installed unit keeps its user, who owns its state. A new unit
# takes the user of the other one, because the scrub reads the metadata service's snapshot.
- name: Read the users of the installed units # noqa: command-instead-of-module
  ansible.builtin.command:
    argv: [sed, -n, 's/^User=//p', '{{ malachi_systemd_dir }}/{{ item }}']
    removes: '{{ malachi_systemd_dir }}/{{ item }}'
  loop: "{{ [malachi_service, 'malachi-scrub@.service', 'malachi-metadata@.service'] }}"
  register: malachi_service_users
  check_mode: false
  changed_when: false

- name: Install the service
  ansible.builtin.copy:
    content: "{{ malachi_text | regex_replace('(?m)^User=.*$', 'User=' ~ malachi_users[0]) if malachi_users else malachi_text }}"
    dest: '{{ malachi_systemd_dir }}/{{ malachi_service }}'
    mode: '0644'
  vars:
    malachi_text: "{{ lookup('ansible.builtin.file', malachi_scrub_units ~ '/' ~ malachi_service, rstrip=false) }}"
    malachi_users: "{{ malachi_service_users.results | selectattr('start') | map(attribute='stdout_lines') | select | map('last') | list }}"
  register: malachi_service_unit
