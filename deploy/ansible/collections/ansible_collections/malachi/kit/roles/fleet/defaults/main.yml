---
# Set these variables for each host in the Ansible inventory:
#   malachi_node       the node name used by the control plane
#   malachi_log_root   the node's log directory (MALACHI_LOG_DATA_DIR)

# A list of files on the controller, written by malachi metadata. Defaults to the most current
# snapshot saved on any host by the service that metadata.yml installs.
malachi_metadata: '{{ malachi_metadata_of_hosts }}'
malachi_kept_metadata: /var/lib/malachi-metadata/{{ malachi_metadata_instance }}.json

# Settings for the metadata service. It uses the API token if one is set, and otherwise the user and
# password. Either needs the viewer role. Store the secret in Ansible Vault.
malachi_metadata_instance: '{{ inventory_hostname }}'
malachi_metadata_token:
malachi_metadata_user: kit
malachi_metadata_password:
# The certificate of a private CA: a file on the hosts that the service's user can read, outside /home.
malachi_metadata_ca_file:
# With HTTPS, the node's certificate must list the host name of this URL.
malachi_metadata_url: >-
  {{ 'https://' ~ inventory_hostname if malachi_metadata_token or malachi_metadata_ca_file else 'http://127.0.0.1' }}:4041

# The malachi command on the hosts and on the controller.
malachi_program: [malachi]
malachi_controller_program: [malachi]

# Commands that control a node. malachi_is_running must exit 0 if the node is running, and
# malachi_is_ready must exit 0 once the node has caught up.
malachi_unit: malachi
malachi_is_running: systemctl is-active --quiet {{ malachi_unit }}
malachi_stop: systemctl stop {{ malachi_unit }}
malachi_start: systemctl start {{ malachi_unit }}
malachi_is_ready: '{{ malachi_is_running }}'
malachi_ready_retries: 120
malachi_ready_delay: 5

# Whether inventories read records or only file sizes, and the read limit per second.
malachi_reads_records: false
malachi_max_rate: 200MiB

# Whether settle.yml checks a node's files before stopping it. A restart discards the records that
# follow some kinds of corruption.
malachi_reads_before_restart: true

# Maximum number of copies to repair on one host (default: 20% of its copies, minimum 10). Exceeding
# the limit may mean that the wrong volume is mounted.
malachi_max_mend:

# The segments to change although a majority of their replicas has records beyond the seal, or their
# metadata looks stale. Give all hosts the same list. DATA LOSS: those records may have been acknowledged.
malachi_trust_metadata: []

# Whether to change copies where a running node cannot be detected, as on NFS. The playbooks stop only
# this host's node. DATA LOSS if another machine runs a node on the same volume.
malachi_assume_stopped: false

# On the hosts: the parent directories for the quarantine and for temporary exported ranges. Hosts
# may share them.
malachi_work_dir: /var/lib/malachi-fleet
malachi_pieces_parent: /var/tmp

# On the controller: temporary storage for inventories and exported ranges.
malachi_scratch_parent: "{{ lookup('env', 'TMPDIR') | default('/tmp', true) }}"

# Where inventory.yml saves the inventories.
malachi_report_dir: "{{ lookup('env', 'PWD') }}/malachi-report"

# Scrub settings, and the source and destination directories for all systemd units.
malachi_scrub_instance: '{{ inventory_hostname }}'
malachi_scrub_max_rate: 50MiB
malachi_scrub_units: '{{ playbook_dir }}/../systemd'
malachi_systemd_dir: /etc/systemd/system
malachi_settings_dir: /etc/malachi
