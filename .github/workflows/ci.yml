name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    # A change runs the tests that are nearest to it. Every night, and on request, all tests run.
    name: .ci/run
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ contains(fromJSON('["push", "pull_request"]'), github.event_name) && 35 || 150 }}
    env:
      LENJ_CI_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: "26"
      - uses: actions/setup-go@v5
        with:
          go-version-file: packages/test/e2e/clients/go/go.mod
          cache: false
      - uses: actions/setup-python@v5
        with:
          python-version: "3.15"
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: "25"
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - name: Allow rootless labs
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: sudo env "PATH=$PATH" "LENJ_CI_BASE=$LENJ_CI_BASE" .ci/run ${{ !env.LENJ_CI_BASE && '1/1' || '' }}

  oldest-node:
    name: npm test on the oldest supported release of Node.js
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: "20"
      - name: Allow rootless labs
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm test
