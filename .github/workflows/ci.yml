name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: ${{ matrix.steps }}
    strategy:
      fail-fast: false
      matrix:
        # The default steps of .ci/run for a change, and all steps nightly.
        steps: >-
          ${{ fromJSON(github.event_name == 'schedule'
          && '["demo quick", "integration lint release", "extended", "site", "system", "faults"]'
          || '["demo quick", "integration lint release", "sample"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 240 || 60 }}
    # .ci/run installs Debian's packages, starts a container engine and creates network namespaces.
    container:
      image: buildpack-deps:bookworm
      # The engine's storage cannot be on the container's overlay file system.
      options: --privileged --init --shm-size 2g --volume /tmp
    env:
      # No engine listens here, so .ci/run starts its own instead of using the runner's.
      DOCKER_HOST: unix:///tmp/none.sock
    steps:
      - uses: actions/checkout@v7
        with:
          # The previous release is built from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache@v6
        with:
          path: |
            /root/.m2/repository
            .varve/released
          key: ${{ matrix.steps }}-${{ hashFiles('**/pom.xml', 'tests/released/build', 'tests/released/previous') }}
      - run: .ci/run ${{ matrix.steps }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-${{ strategy.job-index }}
          path: |
            **/target/test-logs
            **/target/surefire-reports
            **/target/screenshots

  # Not in a container, because kind's machines are containers of the runner's own engine.
  kubernetes:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      # Each of five machines stores two images.
      - name: Free disk space
        run: sudo rm -rf /usr/local/lib/android
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/cache@v6
        with:
          path: ~/.m2/repository
          key: kubernetes-${{ hashFiles('**/pom.xml') }}
      - run: .ci/run kubernetes
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-kubernetes
          path: |
            **/target/test-logs
            **/target/surefire-reports
