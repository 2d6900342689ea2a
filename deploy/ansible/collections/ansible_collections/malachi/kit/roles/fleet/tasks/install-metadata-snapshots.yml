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
      {% if malachi_metadata_login == 'password' %}
      LOGIN_NAME={{ malachi_metadata_user }}
      {% endif %}
      {% if malachi_metadata_ca_file %}
      NODE_EXTRA_CA_CERTS={{ malachi_metadata_ca_file }}
      {% endif %}
  register: malachi_metadata_settings

- name: Write the token or password
  ansible.builtin.copy:
    dest: '{{ malachi_settings_dir }}/metadata-{{ malachi_metadata_instance }}.{{ malachi_metadata_login }}'
    mode: '0600'
    content: "{{ malachi_metadata_token or malachi_metadata_password }}\n"
  register: malachi_metadata_secret
  when: malachi_metadata_login != 'none'
  no_log: true

- name: Remove a secret that is no longer used
  ansible.builtin.file:
    path: '{{ malachi_settings_dir }}/metadata-{{ malachi_metadata_instance }}.{{ item }}'
    state: absent
  loop: "{{ ['token', 'password'] | difference([malachi_metadata_login]) }}"
  register: malachi_metadata_old_secret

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
      {{ malachi_metadata_settings.changed or malachi_metadata_secret.changed
      or malachi_metadata_old_secret.changed or malachi_service_unit.changed }}
  # In check mode, systemd cannot query a unit that is not installed yet.
  when: not (ansible_check_mode and malachi_service_unit.changed)
