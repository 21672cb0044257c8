# Runs each step of .ci/run on a machine of its own, and looks for known vulnerabilities in the dependencies.
# Actions are pinned by commit, since their owners can move a tag.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - id: list
        run: echo "steps=$(.ci/run --list | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  check:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with:
          python-version: "3.15"
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: src/test/system/interop/go/go.mod
          cache: false
      # Several steps need root, for network namespaces and to install programs.
      - run: sudo --preserve-env=JAVA_HOME,GITHUB_ACTIONS env "PATH=$PATH" .ci/run "$STEP"
        env:
          STEP: ${{ matrix.step }}
      # Go checks this version of the scanner against its checksum database.
      - name: Scan the SBOM
        if: matrix.step == 'verify'
        run: >-
          go run github.com/google/osv-scanner/v2/cmd/osv-scanner@v2.5.0
          scan source -L src/app/target/classes/META-INF/sbom/application.cdx.json
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: reports-${{ matrix.step }}
          path: |
            target/*.log
            target/*-reports
            target/second/*-reports

  # This job has never run. It may fail without failing the workflow until it has passed on both systems.
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    continue-on-error: true
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with:
          python-version: "3.15"
      - run: ./mvnw -B -ntp -DskipTests package
      # The wheel's launcher needs WSL 2 on Windows.
      - name: Install the wheel and test it
        if: runner.os == 'macOS'
        run: |
          GRAPEVINE_JAR=from-target python3 -m pip wheel --no-deps --wheel-dir target src/python src/python/launcher
          pipx install --python python3.15 --preinstall "$PWD"/target/grapevine_client-*.whl target/grapevine_server-*.whl
          "$(pipx environment --value PIPX_BIN_DIR)/grapevine" --version
      - name: Run the tests that need no Linux
        if: ${{ !cancelled() }}
        run: ./mvnw -B -ntp test -Dtest='io/grapevine/job/**/*Test,io.grapevine.membership.*Test'
