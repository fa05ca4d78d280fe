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
    name: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'soak' || 'run' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "17"
      - uses: actions/setup-node@v5
        with:
          node-version: "20"
      - uses: actions/cache@v5
        with:
          path: ~/.cache/sfc
          key: sfc-${{ runner.os }}-${{ github.event_name }}-${{ hashFiles('go.mod', 'scripts/lint', 'scripts/lint-tools/package-lock.json', 'internal/engines/*.xml') }}
          restore-keys: sfc-${{ runner.os }}-
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: bash .ci/run
        timeout-minutes: 105
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: bash .ci/soak --time 90m
        timeout-minutes: 105
      - if: always()
        uses: actions/upload-artifact@v5
        with:
          name: reports-${{ github.run_attempt }}
          path: reports/
          if-no-files-found: ignore
