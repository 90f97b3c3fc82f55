# What a newcomer does first, and the portable tests of `open`, on each system. `.ci/run all` has everything else, for Linux.
name: Systems

on:
  push:
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  install:
    name: Install and first example (${{ matrix.system }})
    runs-on: ${{ matrix.system }}
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v7
        with:
          # npm clones this checkout.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      # The checkout of a pull request is on no branch.
      - run: git switch --create under-test
      - run: node tooling/dev/first-steps.mjs

  tests:
    name: Tests of open (${{ matrix.system }})
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - run: node tooling/dev/bootstrap.mjs
      - run: node node_modules/typescript/bin/tsc -b
      - run: >-
          node node_modules/vitest/vitest.mjs run --root . --config tooling/vitest/workspace.config.ts --project real
          packages/host/test/host.test.ts
          packages/host/test/patient-files.test.ts
          packages/database/test/calls.test.ts
          packages/database/test/everyday-calls.test.ts
          packages/database/test/many-calls.test.ts
          packages/database/test/moved-time.test.ts
          packages/database/test/short-scans.test.ts
          packages/database/test/order/model.test.ts
          packages/database/test/order/once.test.ts
          packages/database/test/order/wrong-handle.test.ts
