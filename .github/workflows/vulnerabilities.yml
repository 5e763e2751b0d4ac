# Looks for published vulnerabilities in the code that bastide calls. A new advisory can fail an unchanged commit, so
# this is not part of the workflow test.
name: vulnerabilities
on:
  schedule:
    - cron: "43 4 * * *"
  pull_request:
    paths: [go.mod, go.sum]
  workflow_dispatch:
permissions:
  contents: read

jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-go@v7
        with: # the same Go as for a release
          go-version: "1.27"
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/bastide
