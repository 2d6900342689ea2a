# One repair container per node, as an override of the cluster's Compose file. See
# docs/containers.md.
#
# The volume names are those of docker-compose.cluster-durable.yml. Do not declare them: Compose then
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
    volumes: ['malachi-durable-1:/app/data']
  repair2:
    <<: *repair
    container_name: malachi-repair2
    volumes: ['malachi-durable-2:/app/data']
  repair3:
    <<: *repair
    container_name: malachi-repair3
    volumes: ['malachi-durable-3:/app/data']
