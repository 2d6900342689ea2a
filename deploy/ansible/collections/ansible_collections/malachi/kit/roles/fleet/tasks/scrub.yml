---
- name: Create the settings directory
  ansible.builtin.file:
    path: '{{ malachi_settings_dir }}'
    state: directory
    mode: '0755'

- name: Check for a metadata snapshot
  ansible.builtin.stat:
    path: '{{ malachi_kept_metadata }}'
  register: malachi_kept

- name: Write the settings
  ansible.builtin.copy:
    dest: '{{ malachi_settings_dir }}/scrub-{{ malachi_scrub_instance }}.env'
    mode: '0644'
    content: |
      NODE={{ malachi_node }}
      LOG_ROOT={{ malachi_log_root }}
      MAX_RATE={{ malachi_scrub_max_rate }}
      OPTIONS={{ malachi_kept.stat.exists | ternary('--metadata ' + malachi_kept_metadata, '') }}

- name: Install the scrub service
  ansible.builtin.import_tasks: install-service.yml
  vars:
    malachi_service: malachi-scrub@.service

- name: Install the timer
  ansible.builtin.copy:
    src: '{{ malachi_scrub_units }}/malachi-scrub@.timer'
    dest: '{{ malachi_systemd_dir }}/'
    mode: '0644'
  register: malachi_timer_unit

- name: Start the timer
  ansible.builtin.systemd:
    name: malachi-scrub@{{ malachi_scrub_instance }}.timer
    enabled: true
    state: started
    daemon_reload: '{{ malachi_service_unit.changed or malachi_timer_unit.changed }}'
  # In check mode, systemd cannot query units that are not installed yet.
  when: not (ansible_check_mode and malachi_timer_unit.changed)
