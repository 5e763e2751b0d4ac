# Copy this file to .github/workflows/bastide.yml, and bastide.sh and credentials.sh to ci/.
# Read docs/pull-requests.md first: apply waits for approval only if its environment has required reviewers.
# Hosted runners need admin.admitCaller and admin.addressUrl in the estate's file.
name: bastide
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
env:
  ESTATE: envs/staging
  BASTIDE_RELEASE_URL: ${{ vars.BASTIDE_RELEASE_URL }}

jobs:
  rehearse: # it needs no secret, so it also runs for forks
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: sh ci/bastide.sh validate "$ESTATE"
      - run: sh ci/bastide.sh rehearse "$ESTATE" --real-charts --report rehearsal.html
      - uses: actions/upload-artifact@v5
        if: always()
        with: {name: rehearsal, path: rehearsal.html, overwrite: true}

  plan: # it runs the code of any branch, so its keys are those of a reader without `talos: true`
    if: github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest # a reader cannot admit its address, so the Kubernetes API has to be open to it
    timeout-minutes: 20
    environment: staging-plan # with a reader's age key, and the API key that only reads
    permissions:
      contents: read
      pull-requests: write
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 2} # the request merged, and the main branch
      - run: rm -rf .base && mkdir .base && git archive HEAD^ | tar -x -C .base
      - env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
        run: sh ci/bastide.sh plan "$ESTATE" --base ".base/$ESTATE" --output markdown --report plan.html > plan.md
      - name: Show the plan, or why it failed
        if: always()
        env:
          TOKEN: ${{ github.token }}
          REQUEST: ${{ github.event.pull_request.number }}
        run: |
          cat plan.md >> "$GITHUB_STEP_SUMMARY"
          if [ -s plan.md ]; then
            jq --raw-input --slurp '{body: .}' plan.md |
              curl --fail --silent --show-error --output /dev/null --header "Authorization: Bearer $TOKEN" \
                --header 'Content-Type: application/json' --data-binary @- \
                "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/$REQUEST/comments"
          fi
      - uses: actions/upload-artifact@v5
        if: always()
        with: {name: plan, path: plan.html, overwrite: true}

  review: # the whole plan, with the IDs to approve
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    timeout-minutes: 20
    environment: staging-review # only for main, with an admin's keys, and the key that writes, to open the door
    outputs:
      id: ${{ steps.plan.outputs.id }}
      upgrade: ${{ steps.plan.outputs.upgrade }}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
        run: exec sh ci/bastide.sh plan "$ESTATE" --output markdown --report plan.html > plan.md
      - id: plan
        run: |
          sed -n '1s/^<!-- bastide plan \([0-9a-f]*\) -->$/id=\1/p' plan.md >> "$GITHUB_OUTPUT"
          sed -n 's/^<!-- bastide upgrade \([0-9a-f]*\) -->$/upgrade=\1/p' plan.md >> "$GITHUB_OUTPUT"
      - if: always()
        run: cat plan.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v5
        if: always()
        with: {name: plan, path: plan.html, overwrite: true}
      - name: Withdraw the runner's address, in case bastide was killed
        if: cancelled() || failure()
        env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
        run: exec sh ci/bastide.sh door "$ESTATE" -- true # --sweep refuses while a killed run's lock lasts

  apply:
    if: github.event_name == 'push'
    needs: [rehearse, review]
    runs-on: ubuntu-latest
    environment: staging # with required reviewers, only for main, and with the key that writes
    concurrency: {group: bastide-staging, cancel-in-progress: false}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
          PLAN_ID: ${{ needs.review.outputs.id }}
        run: exec sh ci/bastide.sh up "$ESTATE" --approved "$PLAN_ID"
      - if: needs.review.outputs.upgrade # the same approval covers it
        env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
          UPGRADE_ID: ${{ needs.review.outputs.upgrade }}
        run: exec sh ci/bastide.sh upgrade "$ESTATE" --approved "$UPGRADE_ID"
      - name: Withdraw the runner's address, in case bastide was killed
        if: cancelled() || failure()
        env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
        run: exec sh ci/bastide.sh door "$ESTATE" -- true # --sweep refuses while a killed run's lock lasts

  credentials: # optional: it issues and renews the files in people, and commits them
    if: github.event_name == 'push' && vars.BASTIDE_COMMITS_CREDENTIALS == 'true'
    needs: apply
    runs-on: ubuntu-latest
    timeout-minutes: 20
    environment: staging-review
    concurrency: {group: bastide-staging, cancel-in-progress: false}
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - env:
          SCW_ACCESS_KEY: ${{ secrets.SCW_ACCESS_KEY }}
          SCW_SECRET_KEY: ${{ secrets.SCW_SECRET_KEY }}
          BASTIDE_AGE_IDENTITY: ${{ secrets.BASTIDE_AGE_IDENTITY }}
          BASTIDE_SSH_IDENTITY: ${{ secrets.BASTIDE_SSH_IDENTITY }}
        run: sh ci/credentials.sh "$ESTATE"
