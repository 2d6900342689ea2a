name: CI

on:
  push:
    branches: [main]
  pull_request:
  # The weekly run is a full run.
  schedule:
    - cron: '17 3 * * 1'

permissions:
  contents: read

concurrency:
  # A push must not cancel the weekly run.
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: .ci/run lint

  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: .ci/run quick
      - run: TEST_PLATFORM=darwin npm test

  debian:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 180 || 90 }}
    # These stages install Debian packages, mount file systems and create namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size 4g
    strategy:
      fail-fast: false
      matrix:
        include:
          # Some quick tests run only as root, or only with the programs that slow installs.
          - { name: slow, stages: quick slow }
          - { name: packages, stages: packages bench }
          - { name: deploy, stages: deploy }
    steps:
      - uses: actions/checkout@v6
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: matrix.name == 'slow'
        uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run ${{ github.event_name == 'schedule' && '--full' || '' }} ${{ matrix.stages }}
