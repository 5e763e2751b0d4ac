# Keeps an encrypted copy of one bucket with rclone, and updates it each night. See docs/other-data.md.
# Replace the namespace shop, and both buckets with their endpoints and regions.
apiVersion: v1
kind: Secret
metadata: {name: bucket-backup, namespace: shop}
stringData:
  # The remote "source" has your application's bucket.
  BUCKET: source:staging-uploads-example
  RCLONE_CONFIG_SOURCE_TYPE: s3
  RCLONE_CONFIG_SOURCE_PROVIDER: Scaleway
  RCLONE_CONFIG_SOURCE_ENDPOINT: https://s3.fr-par.scw.cloud
  RCLONE_CONFIG_SOURCE_REGION: fr-par
  RCLONE_CONFIG_SOURCE_ACCESS_KEY_ID: ${BUCKET_SOURCE_ACCESS_KEY}
  RCLONE_CONFIG_SOURCE_SECRET_ACCESS_KEY: ${BUCKET_SOURCE_SECRET_KEY}
  # The remote "offsite" is the other provider. Use neither the bucket nor the key of store.replica.
  RCLONE_CONFIG_OFFSITE_TYPE: s3
  RCLONE_CONFIG_OFFSITE_PROVIDER: Other
  RCLONE_CONFIG_OFFSITE_ENDPOINT: https://s3.example.com
  RCLONE_CONFIG_OFFSITE_REGION: example-region
  RCLONE_CONFIG_OFFSITE_ACCESS_KEY_ID: ${BUCKET_BACKUP_ACCESS_KEY}
  RCLONE_CONFIG_OFFSITE_SECRET_ACCESS_KEY: ${BUCKET_BACKUP_SECRET_KEY}
  # The remote "copy" encrypts names and contents into a folder there. One folder for each bucket.
  RCLONE_CONFIG_COPY_TYPE: crypt
  RCLONE_CONFIG_COPY_REMOTE: offsite:shop-backups/uploads
  PASSWORD: ${BUCKET_BACKUP_PASSWORD}
  HEARTBEAT: ${BUCKET_BACKUP_HEARTBEAT}
  RCLONE_CONFIG: /dev/null
  RCLONE_S3_NO_CHECK_BUCKET: "true" # never create a bucket
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: bucket-backup, namespace: shop}
spec:
  schedule: "47 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 72000 # a job that hangs must not block the next night's
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false # rclone would take the variables of a Service "rclone" for flags
          securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: rclone
              image: docker.io/rclone/rclone:1.73.3
              workingDir: /tmp
              command:
                - sh
                - -euc
                - |
                  set -o pipefail
                  fail() { echo "$*" >&2; exit 1; }
                  RCLONE_CONFIG_COPY_PASSWORD=$(printf '%s\n' "$PASSWORD" | rclone obscure -)
                  export RCLONE_CONFIG_COPY_PASSWORD

                  rclone lsf -R --files-only "$BUCKET" | sort >source.list
                  [ -s source.list ] || fail "The bucket is empty, so nothing was copied. If it had data, restore it."

                  # With another password, rclone would see no files and begin a second copy.
                  stored=$(rclone lsf "$RCLONE_CONFIG_COPY_REMOTE")
                  readable=$(rclone lsf copy:)
                  [ -z "$stored" ] || [ -n "$readable" ] || fail "The password does not open the copy."

                  # A rebuilt bucket soon has a few new files. --max-delete would still remove some old ones in each run.
                  rclone lsf -R --files-only copy:current | sort >copy.list
                  total=$(wc -l <copy.list)
                  missing=$(sort source.list source.list copy.list | uniq -u | wc -l) # the names that only the copy has
                  [ $((missing * 100)) -le $((total * MAX_MISSING_PERCENT)) ] ||
                    fail "The bucket lacks $missing of $total files, so nothing was copied. Restore them, or raise MAX_MISSING_PERCENT."

                  rclone sync "$BUCKET" copy:current --backup-dir "copy:old/$(date -u +%Y%m%d-%H%M%S)" \
                    --metadata --stats-one-line --stats-log-level NOTICE

                  # Go by the folder's date. A file keeps its own time when it is moved, so --min-age would delete too early.
                  oldest=$(date -u -d "@$(($(date +%s) - KEEP_DAYS * 86400))" +%Y%m%d)
                  folders=$(rclone lsf --dirs-only --dir-slash=false copy:old)
                  for folder in $folders; do
                    if [ "${folder%-*}" -lt "$oldest" ]; then
                      rclone delete "copy:old/$folder"
                    else
                      echo "keeping old/$folder"
                    fi
                  done
                  timeout 60 wget -q -O /dev/null "$HEARTBEAT"
              envFrom: [{secretRef: {name: bucket-backup}}]
              env:
                - {name: KEEP_DAYS, value: "90"}
                - {name: MAX_MISSING_PERCENT, value: "20"}
              resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 2Gi}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: tmp, mountPath: /tmp}]
          volumes: [{name: tmp, emptyDir: {}}]
---
# A template for `kubectl create job --from cronjob/bucket-restore`.
apiVersion: batch/v1
kind: CronJob
metadata: {name: bucket-restore, namespace: shop}
spec:
  suspend: true
  schedule: "0 0 31 2 *" # a day that never comes, in case all CronJobs are resumed
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: rclone
              image: docker.io/rclone/rclone:1.73.3
              workingDir: /tmp
              command:
                - sh
                - -euc
                - |
                  fail() { echo "$*" >&2; exit 1; }
                  RCLONE_CONFIG_COPY_PASSWORD=$(printf '%s\n' "$PASSWORD" | rclone obscure -)
                  export RCLONE_CONFIG_COPY_PASSWORD

                  rclone lsf -R --files-only --include "$FILES" "copy:$FOLDER" >copy.list
                  [ -s copy.list ] || fail "The copy has no such files. Check FOLDER, FILES and the password."
                  rclone copy "copy:$FOLDER" "$BUCKET" --include "$FILES" --ignore-existing="$ONLY_MISSING" \
                    --metadata --stats-one-line --stats-log-level NOTICE
                  echo "Restored from $FOLDER."
              envFrom: [{secretRef: {name: bucket-backup}}]
              env:
                - {name: FOLDER, value: current}
                - {name: FILES, value: "**"}
                - {name: ONLY_MISSING, value: "true"}
              resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 2Gi}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: tmp, mountPath: /tmp}]
          volumes: [{name: tmp, emptyDir: {}}]
