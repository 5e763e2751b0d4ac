# The soak tier, each night. A hosted runner has 6 hours and 14 GB of disk, so each job plays one shard of a part.
# If a job runs out of time, give its part more shards. `go test .` fails if the jobs leave out a test.
name: soak
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: soak
env:
  BASTIDE_CACHE: /cache/bastide

jobs:
  # The sources and the build cache of the programs take about 8 GB. So one job builds them, and the others
  # get only the programs.
  programs:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container: golang:1.27-bookworm
    outputs:
      key: ${{ steps.key.outputs.key }}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - name: Let git read a checkout that another user owns
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - id: key
        env:
          PINS: ${{ hashFiles('tools/**', 'Makefile') }}
        run: echo "key=programs-$(go env GOVERSION)-$PINS" >> "$GITHUB_OUTPUT"
      - id: cache
        uses: actions/cache@v5
        with:
          path: /cache/bastide
          key: ${{ steps.key.outputs.key }}
      - if: steps.cache.outputs.cache-hit != 'true'
        run: make tools nodes

  soak:
    needs: programs
    runs-on: ubuntu-24.04
    timeout-minutes: 355
    container: # real Talos nodes need root, namespaces, and a /tmp that is not an overlay
      image: golang:1.27-bookworm
      options: --init --privileged --volume /tmp
    strategy:
      fail-fast: false
      matrix:
        include:
          - {part: packages, shard: 1/4}
          - {part: packages, shard: 2/4}
          - {part: packages, shard: 3/4}
          - {part: packages, shard: 4/4}
          - {part: scenes, shard: 1/8}
          - {part: scenes, shard: 2/8}
          - {part: scenes, shard: 3/8}
          - {part: scenes, shard: 4/8}
          - {part: scenes, shard: 5/8}
          - {part: scenes, shard: 6/8}
          - {part: scenes, shard: 7/8}
          - {part: scenes, shard: 8/8}
          - {part: real, shard: 1/6}
          - {part: real, shard: 2/6}
          - {part: real, shard: 3/6}
          - {part: real, shard: 4/6}
          - {part: real, shard: 5/6}
          - {part: real, shard: 6/6}
          - {part: races}
          - {part: fuzz}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests of compatibility build old commits
          persist-credentials: false
      - name: Let git read and clone a checkout that another user owns
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          git config --global --add safe.directory "$GITHUB_WORKSPACE/.git"
      - uses: actions/cache/restore@v5
        with:
          path: /cache/bastide
          key: ${{ needs.programs.outputs.key }}
      - env:
          PART: ${{ matrix.part }}
          PIECE: ${{ matrix.shard }}
        run: make soak PARTS="$PART" SHARD="$PIECE"
