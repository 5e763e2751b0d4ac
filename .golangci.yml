# make check runs this on the lines that are new since the commit that the Makefile names.
version: "2"
run:
  build-tags: [soak] # every test file
linters:
  default: standard
  enable: [errorlint, gocognit, lll]
  exclusions:
    rules:
      # A row of a test's table reads best on one line.
      - {linters: [lll], path: _test\.go$, source: '^.{0,150}$'}
      - {linters: [lll], source: '//nolint:'}
      # A raw string cannot be broken. Nor can the comment after a tag, which describes the field in the schema.
      - {linters: [lll], source: '^([^"]|"[^"]*")*`'}
  settings:
    gocognit:
      min-complexity: 25
    lll:
      line-length: 120
    staticcheck:
      # The first seven are the linter's defaults. SA1019 reports deprecated names: the versions of Talos and
      # the resources of Scaleway that bastide supports still use them.
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -SA1019]
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
