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

- name: Install the units
  ansible.builtin.copy:
    src: '{{ malachi_scrub_units }}/{{ item }}'
    dest: '{{ malachi_systemd_dir }}/'
    mode: '0644'
  loop: [malachi-scrub@.service, malachi-scrub@.timer]
  register: malachi_units

- name: Start the timer
  ansible.builtin.systemd:
    name: malachi-scrub@{{ malachi_scrub_instance }}.timer
    enabled: true
    state: started
    daemon_reload: '{{ malachi_units.changed }}'
  # In check mode, systemd cannot query units that are not installed yet.
  when: not (ansible_check_mode and malachi_units.changed)
