# The Linux jobs name Ubuntu's version, because .ci/packages and .ci/rehearse.py depend on
# what that image has.
name: Test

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
  static:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - run: make lint types imports stubs-check page-types

  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-latest]
        python: ["3.14", "3.15"]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          # Compatibility tests run the code of earlier releases.
          fetch-depth: 0
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - run: make setup-dev pyodide examples
      # GitHub sets CI=true, so a test that lacks its tool fails.
      - if: runner.os == 'Linux'
        run: |
          sudo bash .ci/packages --github
          make test
      # .ci/run runs these tests with the Python of .python-version.
      - if: runner.os == 'Linux' && matrix.python == '3.15'
        run: make test-slow PYTEST_ARGS=tests/unit
      # On macOS, the tests that need Chromium or etcd may be skipped.
      - if: runner.os == 'macOS'
        run: env -u CI make test

  # The documented interfaces, and the stored data of every release.
  released:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - run: sudo bash .ci/packages --github
      - run: make setup-dev pyodide
      - run: make test PYTEST_ARGS="$(echo tests/*/test_released_*.py tests/browser/*/test_released_*.py tests/project/test_documented_names.py)"

  # The README's commands for containers, on the runner's own Docker Engine.
  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - run: make up
      - run: make scenario-partition
      - run: make scenario-partition STEP=1
      - run: make state
      - run: make state RECORDS=n4
      - run: make down
