# Copy this file to .gitlab-ci.yml, and bastide.sh and credentials.sh to ci/.
# Read docs/pull-requests.md first: it says which variables to set, and how to protect them.
# Hosted runners need admin.admitCaller and admin.addressUrl in the estate's file.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
variables:
  ESTATE: envs/staging
default:
  image: buildpack-deps:stable-scm

rehearse: # it needs no secret, so it also runs for forks
  stage: test
  timeout: 20m
  script:
    - sh ci/bastide.sh validate "$ESTATE"
    - sh ci/bastide.sh rehearse "$ESTATE" --real-charts --report rehearsal.html
  artifacts: {when: always, expose_as: rehearsal, paths: [rehearsal.html]}

plan: # it runs the code of any branch, so its keys are those of a reader without `talos: true`
  stage: test
  timeout: 20m
  # A reader cannot admit its address, so the Kubernetes API has to be open to the runner.
  environment: {name: staging-plan, action: prepare} # with a reader's age key, and the API key that only reads
  variables: {GIT_DEPTH: 0}
  rules:
    - if: $CI_MERGE_REQUEST_IID && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID
  script:
    - rm -rf .base && mkdir .base && git -c safe.directory="$PWD" archive "$CI_MERGE_REQUEST_DIFF_BASE_SHA" | tar -x -C .base
    - sh ci/bastide.sh plan "$ESTATE" --base ".base/$ESTATE" --output markdown --report plan.html > plan.md
  after_script: # show the plan, or why it failed
    - cat plan.md
    - |
      if [ "$COMMENT_TOKEN" ] && [ -s plan.md ]; then
        curl --fail --silent --show-error --output /dev/null --header "Authorization: Bearer $COMMENT_TOKEN" \
          --data-urlencode body@plan.md "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
      fi
  artifacts: {when: always, access: developer, expose_as: plan, paths: [plan.html, plan.md]}

review: # the whole plan, with the IDs to approve
  stage: test
  timeout: 20m
  environment: {name: staging-review, action: prepare} # with an admin's keys, and the key that writes, in protected variables
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - sh ci/bastide.sh plan "$ESTATE" --output markdown --report plan.html > plan.md
  after_script:
    - cat plan.md
  artifacts: {when: always, access: developer, paths: [plan.html, plan.md]}

apply:
  stage: deploy
  timeout: 6h
  needs: [rehearse, review]
  environment: {name: staging} # with the key that writes, in protected variables
  resource_group: bastide-staging
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: manual
  script:
    - PLAN_ID=$(sed -n '1s/^<!-- bastide plan \([0-9a-f]*\) -->$/\1/p' plan.md)
    - sh ci/bastide.sh up "$ESTATE" --approved "$PLAN_ID"
    - UPGRADE_ID=$(sed -n 's/^<!-- bastide upgrade \([0-9a-f]*\) -->$/\1/p' plan.md)
    - if [ "$UPGRADE_ID" ]; then sh ci/bastide.sh upgrade "$ESTATE" --approved "$UPGRADE_ID"; fi

credentials: # optional: it issues and renews the files in people, and commits them
  stage: deploy
  timeout: 20m
  needs: [apply]
  environment: {name: staging-review, action: prepare}
  resource_group: bastide-staging
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $BASTIDE_COMMITS_CREDENTIALS == "true"
  script: # the project has to let job tokens push
    - sh ci/credentials.sh "$ESTATE" "HEAD:$CI_DEFAULT_BRANCH"
