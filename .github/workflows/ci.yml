# Runs what .ci/run runs on any other machine.
name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: actions/setup-go@v6
        with:
          go-version-file: src/test/system/interop/go/go.mod
          cache-dependency-path: src/test/system/interop/go/go.sum
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports
          path: |
            target/*-reports
            target/rest/*-reports
