---
- name: Create the settings directory
  ansible.builtin.file:
    path: '{{ malachi_settings_dir }}'
    state: directory
    mode: '0755'

- name: Write the settings
  ansible.builtin.copy:
    dest: '{{ malachi_settings_dir }}/metadata-{{ malachi_metadata_instance }}.env'
    mode: '0644'
    content: |
      URL={{ malachi_metadata_url }}
      LOGIN_NAME={{ malachi_metadata_user }}
  register: malachi_metadata_settings

- name: Write the password
  ansible.builtin.copy:
    dest: '{{ malachi_settings_dir }}/metadata-{{ malachi_metadata_instance }}.password'
    mode: '0600'
    content: "{{ malachi_metadata_password }}\n"
  register: malachi_metadata_secret
  no_log: true

- name: Install the metadata service
  ansible.builtin.import_tasks: install-service.yml
  vars:
    malachi_service: malachi-metadata@.service

- name: Start the service
  ansible.builtin.systemd:
    name: malachi-metadata@{{ malachi_metadata_instance }}.service
    enabled: true
    state: "{{ 'restarted' if malachi_metadata_is_new else 'started' }}"
    daemon_reload: '{{ malachi_service_unit.changed }}'
  vars:
    malachi_metadata_is_new: >-
      {{ malachi_metadata_settings.changed or malachi_metadata_secret.changed or malachi_service_unit.changed }}
  # In check mode, systemd cannot query a unit that is not installed yet.
  when: not (ansible_check_mode and malachi_service_unit.changed)
