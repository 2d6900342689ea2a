---
- name: Take the inventory
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: inventory
    options:
      node: '{{ malachi_node }}={{ malachi_log_root }}'
      records: '{{ malachi_reads_records }}'
      max-rate: '{{ malachi_max_rate if malachi_reads_records or malachi_records_of is defined else false }}'
    records_of: '{{ malachi_records_of | default(omit) }}'
    save_to: '{{ malachi_scratch }}/{{ inventory_hostname }}.json'
  register: malachi_inventory
  # Retention can delete a file between the listing and the read.
  until: "'(ENOENT)' not in malachi_inventory.msg | default('')"
  retries: 2
  delay: 1
