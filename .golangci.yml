# make check runs this on the lines that are new since the commit that the Makefile names.
version: "2"
run:
  build-tags: [soak] # every test file
linters:
  default: standard
  enable: [errorlint]
  settings:
    staticcheck:
      # The first seven are the linter's defaults. SA1019 reports deprecated names: the versions of Talos and
      # the resources of Scaleway that bastide supports still use them.
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -SA1019]
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
