name: CI

on:
  push:
    branches: [main]
    tags: ['*']
  pull_request:

permissions:
  contents: read

jobs:
  # Reports most mistakes long before the tests on real clusters have finished.
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci
      - run: npm run check
      - run: npm test

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The tests need Debian's packages, and root for their network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size=2g
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # Some tests build earlier releases.
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: docker build --tag corosync-exporter .
      - run: docker run --rm --read-only --cap-drop=ALL corosync-exporter --demo --once

  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: sudo apt-get update && sudo apt-get install --yes rpm
      - run: npm run release
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: |
            *.deb
            *.rpm
            *.tgz
            SHA256SUMS
          if-no-files-found: error

  release:
    if: github.ref_type == 'tag'
    needs: [quick, test, image, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: packages
      - run: >-
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
