name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # .ci/run installs Debian's packages, and the tests create network namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --shm-size=1g
    env:
      DEBIAN_FRONTEND: noninteractive
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # make compat builds the latest release
          persist-credentials: false
      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update -qq
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/cache@v5
        with:
          path: measurements
          key: measurements-${{ hashFiles('scripts/data/sets/*.toml') }}
          restore-keys: measurements-
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/karasu/releases
            ~/.cache/go-build
          key: builds-${{ hashFiles('scripts/compat/build', '**/go.sum') }}
          restore-keys: builds-
      - run: make data
      # The scorecard also needs the tables that make data does not build: see docs/benchmarks/data.md.
      - name: Add the other tables from the maintainers' archive
        if: hashFiles('measurements/studies/curves.csv') == ''
        env:
          TABLES_URL: ${{ secrets.TABLES_URL }}
        run: curl -fsSL "$TABLES_URL" | tar -xz -C measurements
      - run: .ci/run
      - if: github.ref_type == 'tag'
        run: make release
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v6
        with:
          name: karasu-${{ github.ref_name }}
          path: dist
