name: Soak

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  groups:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - id: list
        run: |
          names=$(node --print 'JSON.stringify(require("./test/groups/groups.ts").SOAK_GROUPS.map(({ name }) => name))')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  # All groups together take longer than a job may, so each has a machine of its own.
  soak:
    needs: groups
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(needs.groups.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # The tests need Debian's packages, and root for their network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size=2g
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # Some tests build the last release.
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm ci
      - run: npm run soak -- "$GROUP"
        env:
          GROUP: ${{ matrix.group }}
