---
# Use only one snapshot. The hosts take theirs at different times, and malachi rejects
# conflicting metadata files.
- name: Check the age of the metadata snapshot
  ansible.builtin.stat:
    path: '{{ malachi_kept_metadata }}'
    get_checksum: false
  register: malachi_metadata_found

- name: Require a metadata snapshot on at least one host
  ansible.builtin.assert:
    that: malachi_metadata_keepers | length > 0
    quiet: true
    fail_msg: >-
      No host has a metadata snapshot. Run "malachi metadata" against a running node and list the
      file in malachi_metadata. To save snapshots automatically in future, run metadata.yml.
  run_once: true

- name: Find the time of the latest seal in the snapshot
  ansible.builtin.command:
    argv:
      - awk
      - '-F:'
      - -v
      - RS=,
      # The padding makes the results sort as text.
      - '/"sealed_at"/ && $NF + 0 > latest { latest = $NF + 0 } END { printf "%020.0f", latest }'
      - '{{ malachi_kept_metadata }}'
  register: malachi_metadata_last_seal
  when: malachi_metadata_found.stat.exists
  check_mode: false
  changed_when: false

- name: Fetch the most current snapshot
  ansible.builtin.fetch:
    src: '{{ malachi_kept_metadata }}'
    dest: '{{ malachi_metadata | first }}'
    flat: true
  when: inventory_hostname == malachi_metadata_source
  check_mode: false
  changed_when: false

# A service that cannot reach its node keeps the old file, so even the newest one can be old.
- name: Report the source and time of the snapshot
  ansible.builtin.debug:
    msg: >-
      Using the metadata snapshot of {{ inventory_hostname }}, saved at
      {{ '%Y-%m-%d %H:%M:%S %Z' | strftime(malachi_metadata_found.stat.mtime) }}.
  when: inventory_hostname == malachi_metadata_source
