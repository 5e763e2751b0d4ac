# Fails when a pinned add-on or the table of Talos versions is behind its upstream. A new release can fail an unchanged
# commit, so this is not part of the workflow test.
name: pins
on:
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  pins:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-go@v7
        with: {go-version: "1.27"}
      - run: go run ./tools/pins
