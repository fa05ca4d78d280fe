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
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.script }}
    strategy:
      fail-fast: false
      matrix:
        script: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '["run format lint api", "run test", "run long python", "run race engines"]'
          || '["soak --time 4h tests", "soak --time 4h faults", "soak --time 4h suite", "soak --time 3h race cross oms compare fuzz seeds"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the soak builds earlier releases
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/cache@v5
        with:
          path: ~/.cache/sfc
          key: sfc-${{ runner.os }}-${{ github.event_name }}-${{ strategy.job-index }}-${{ hashFiles('go.mod', 'scripts/lint', 'scripts/lint-tools/package-lock.json', 'scripts/lint-tools/requirements.txt', 'internal/deploy/engines/*.xml') }}
          restore-keys: sfc-${{ runner.os }}-
      - run: bash .ci/${{ matrix.script }}
        timeout-minutes: ${{ startsWith(matrix.script, 'run') && 60 || 315 }}
      - if: always()
        uses: actions/upload-artifact@v5
        with:
          name: reports-${{ strategy.job-index }}-${{ github.run_attempt }}
          path: reports/
          if-no-files-found: ignore
