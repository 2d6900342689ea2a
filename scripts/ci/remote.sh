#!/usr/bin/env bash
# Repairs a cluster through each cluster file in deploy/cluster: over a real sshd, and in the repair
# image behind stand-ins for docker and kubectl. Requires a build and root.
set -euo pipefail
cd "$(dirname "$0")/../.."
TMPDIR=$(mktemp -d)
export TMPDIR
trap 'rm -rf "$TMPDIR"' EXIT
# Node parses extra certificates at every start, and these tests download nothing.
unset NODE_EXTRA_CA_CERTS

# No process, mount or port outlives these namespaces, and their only network is the loopback
# interface. A shell runs as PID 1 to reap orphaned processes.
[ $# -gt 0 ] || set -- scripts/ci/remote/*.test.mjs
unshare --mount --net --pid --kill-child --mount-proc \
  bash -c 'ip link set lo up && node --test --test-reporter=spec "$@"; exit' bash "$@"
