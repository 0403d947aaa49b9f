name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # tests/fetch needs Debian, so these skip the tests of other people's files, and say how many.
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: dotnet test
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results-${{ matrix.os }}
          path: artifacts/test-results

  debian:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    env:
      IS_FULL: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    # .ci/install names Debian's packages. Tests make network namespaces and containers, and leave orphans for an init to reap.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: >-
          apt-get update -q && apt-get install -y -q --no-install-recommends
          bzip2 ca-certificates curl git libicu72 procps python3 python3-jinja2 python3-numpy xz-utils
      - uses: actions/checkout@v5
        with:
          # The check of formatting reads the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tests/fetch
      - if: env.IS_FULL != 'true'
        run: .ci/run
      - if: env.IS_FULL == 'true'
        run: tests/full
      - if: always() && env.IS_FULL == 'true'
        run: |
          { echo '```'; tests/full --table || true; echo '```'; } >> "$GITHUB_STEP_SUMMARY"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: debian-results
          path: |
            artifacts/full
            artifacts/test-results
