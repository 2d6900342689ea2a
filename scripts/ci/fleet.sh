#!/usr/bin/env bash
# Lints the playbooks and runs them against simulated local hosts. Set FLEET_KILLS=all to test every
# kill point instead of a sample, and TEST_FULL=1 to resume from every kind of interrupted state.
set -euo pipefail
cd "$(dirname "$0")/../../deploy/ansible"
# Ansible requires a UTF-8 locale.
export LC_ALL=C.UTF-8
# Keep bytecode out of these directories, which the package check packs concurrently.
export PYTHONDONTWRITEBYTECODE=1
# An unbuffered Python reads each piped module one byte at a time.
unset PYTHONUNBUFFERED
# Node parses extra certificates at every start, and these tests download nothing.
unset NODE_EXTRA_CA_CERTS

ansible-lint --nocolor --offline -q -p ./*.yml collections/ansible_collections/malachi/kit &
lint=$!
ansible-doc --playbook-dir . malachi.kit.run >/dev/null
cd ../..
# Playbooks mostly wait for their hosts, so run three at a time.
node --test --test-concurrency=3 scripts/ci/fleet/*.test.mjs
wait "$lint"
