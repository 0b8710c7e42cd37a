name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  quick:
    name: Checks and npm test (Node.js ${{ matrix.node }})
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        node: ["20", "lts/*"]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - name: Allow rootless labs
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm run verify
      - run: npm test

  full:
    name: Full suite
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: "20"
      - uses: actions/setup-go@v5
        with:
          go-version-file: packages/test/e2e/clients/go/go.mod
          cache: false
      - name: Allow rootless labs
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: npm run test:full
        run: sudo env "PATH=$PATH" npm run test:full -- --yes
