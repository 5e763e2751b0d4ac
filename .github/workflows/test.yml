# make test-all, for each change. CONTRIBUTING.md says how long that takes.
name: test
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: test-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 150 # with empty caches, it first compiles Kubernetes
    container: # the tests need Debian's packages, which root installs
      image: golang:1.27-bookworm
      options: --init
    env:
      BASTIDE_CACHE: /cache/bastide
      GOCACHE: /cache/build
      GOLANGCI_LINT_CACHE: /cache/lint
      GOMODCACHE: /cache/modules
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the linter compares with an old commit, and the tests of compatibility build some
          persist-credentials: false
      - name: Let git read a checkout that another user owns
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - id: go
        run: echo "version=$(go env GOVERSION)" >> "$GITHUB_OUTPUT"
      - run: make needs # first, because the cache is found only if zstd is there both when it is read and when it is written
      - uses: actions/cache@v5
        with:
          path: /cache
          key: test-${{ steps.go.outputs.version }}-${{ hashFiles('go.sum', 'tools/**') }}-${{ github.sha }}
          restore-keys: test-${{ steps.go.outputs.version }}-${{ hashFiles('go.sum', 'tools/**') }}-
      - run: .ci/run
