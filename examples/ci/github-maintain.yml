# Copy this file to .github/workflows/bastide-maintain.yml, and bastide.sh to ci/bastide.sh.
# Set up admin.admitCaller and the keys as in docs/pull-requests.md. A run fails while the estate has a problem.
# GitHub can delay or drop scheduled runs, so give the file a heartbeat that waits at least 130 minutes,
# and a maintenance window of at least two hours.
name: bastide-maintain
on:
  schedule:
    - cron: "37 * * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  ESTATE: envs/staging
  BASTIDE_RELEASE_URL: ${{ vars.BASTIDE_RELEASE_URL }}

jobs:
  maintain:
    runs-on: ubuntu-latest
    timeout-minutes: 360 # a round can upgrade
    environment: staging-upkeep # only for main, without reviewers; an admin's keys, and the API key that writes
    concurrency: {group: bastide-maintain-staging, cancel-in-progress: false}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      # What a webhook was told. The bucket has it too, unless the key only reads or Scaleway is down.
      - uses: actions/cache/restore@v4
        continue-on-error: true
        with:
          path: ${{ env.ESTATE }}/.bastide/alerts
          key: alerts-${{ env.ESTATE }}-
          restore-keys: alerts-${{ env.ESTATE }}-
      - env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
          # Only with store.replica.
          BASTIDE_REPLICA_ACCESS_KEY: ${{ secrets.BASTIDE_REPLICA_ACCESS_KEY }}
          BASTIDE_REPLICA_SECRET_KEY: ${{ secrets.BASTIDE_REPLICA_SECRET_KEY }}
          # Those that the file names, as in maintenance: {alerts: {webhook: $WEBHOOK_URL}}.
          ALERTMANAGER_URL: ${{ secrets.ALERTMANAGER_URL }}
          WEBHOOK_URL: ${{ secrets.WEBHOOK_URL }}
          HEARTBEAT_URL: ${{ secrets.HEARTBEAT_URL }}
        run: exec sh ci/bastide.sh maintain "$ESTATE"
      - uses: actions/cache/save@v4
        if: always() && hashFiles(format('{0}/.bastide/alerts/*', env.ESTATE)) != ''
        with:
          path: ${{ env.ESTATE }}/.bastide/alerts
          key: alerts-${{ env.ESTATE }}-${{ hashFiles(format('{0}/.bastide/alerts/*', env.ESTATE)) }}
      - name: Withdraw the runner's address, in case bastide was killed
        if: cancelled() || failure()
        env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
        run: exec sh ci/bastide.sh door "$ESTATE" -- true # --sweep refuses while a killed run's lock lasts
