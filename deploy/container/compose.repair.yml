# One repair container per node, as an override of the cluster's Compose file. See
# docs/containers.md.
#
# Replace the volume names with those of your Compose file. Do not declare them here: Compose then
# rejects a wrong name instead of creating an empty volume.

x-repair: &repair
  image: malachi-repair
  pull_policy: never
  profiles: [repair]
  user: '1000:1000'
  read_only: true
  tmpfs: ['/tmp:noexec,nosuid,mode=1777']
  network_mode: none
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

services:
  repair1:
    <<: *repair
    container_name: malachi-repair1
    volumes: ['malachi1-data:/app/data']
  repair2:
    <<: *repair
    container_name: malachi-repair2
    volumes: ['malachi2-data:/app/data']
  repair3:
    <<: *repair
    container_name: malachi-repair3
    volumes: ['malachi3-data:/app/data']
