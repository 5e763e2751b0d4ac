# Backs up one claim with restic each night. See docs/other-data.md.
# Replace the namespace shop, the claim shop-data, and the repository with its region.
apiVersion: v1
kind: Secret
metadata: {name: volume-backup, namespace: shop}
stringData:
  # One repository for each claim. Use neither the bucket nor the key of store.replica.
  RESTIC_REPOSITORY: s3:https://s3.example.com/shop-backups/shop-data
  AWS_DEFAULT_REGION: example-region
  AWS_ACCESS_KEY_ID: ${VOLUME_BACKUP_ACCESS_KEY}
  AWS_SECRET_ACCESS_KEY: ${VOLUME_BACKUP_SECRET_KEY}
  RESTIC_PASSWORD: ${VOLUME_BACKUP_PASSWORD}
  HEARTBEAT: ${VOLUME_BACKUP_HEARTBEAT}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: volume-backup, namespace: shop}
spec:
  schedule: "17 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata: {labels: {app: volume-backup}}
    spec:
      activeDeadlineSeconds: 72000 # a job that hangs must not block the next night's
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          # It runs as root, to read the files of every owner. An fsGroup would change their permissions.
          securityContext: {seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: restic
              image: docker.io/restic/restic:0.18.1
              workingDir: /data
              command:
                - sh
                - -euc
                - |
                  fail() { echo "$*" >&2; exit 1; }

                  file=$(find . -path ./.restic -prune -o -type f -print -quit)
                  [ -n "$file" ] || fail "The volume is empty, so nothing was backed up. If it had data, restore it."

                  # Only code 10 means that there is no repository. An outage or a wrong key has another code.
                  code=0
                  restic cat config --no-lock >/dev/null || code=$?
                  if [ "$code" = 10 ] && [ ! -e .restic/source ]; then
                    restic init
                  elif [ "$code" != 0 ]; then
                    fail "The repository does not open. Check its address, the key and the password."
                  fi
                  restic unlock # removes only stale locks

                  # An application soon writes to a new volume, so it is not enough that there are files.
                  # Only the first backup and a finished restore create this marker.
                  if [ ! -e .restic/source ]; then
                    snapshots=$(restic list snapshots --quiet)
                    [ -z "$snapshots" ] || fail "The snapshots are of another volume, so nothing was backed up. Restore first."
                    mkdir -p .restic
                    touch .restic/source
                  fi

                  # Retention counts by host, and each pod has a new host name.
                  restic backup --host shop-data --exclude "$PWD/.restic" .
                  # restic also saves a snapshot if some files cannot be read, but then the job has failed above.
                  restic tag --host shop-data --add complete latest
                  restic check --read-data-subset 2%
                  restic forget --host shop-data --keep-within 2d --keep-daily 14 --keep-weekly 8 --keep-monthly 12 --prune
                  timeout 60 wget -q -O /dev/null "$HEARTBEAT"
              envFrom: [{secretRef: {name: volume-backup}}]
              env: [{name: RESTIC_CACHE_DIR, value: /tmp/cache}]
              resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 2Gi}}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL], add: [DAC_OVERRIDE, FOWNER]}
              volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: shop-data}}
            - {name: tmp, emptyDir: {}}
---
# A template for `kubectl create job --from cronjob/volume-restore`. Stop the application first.
apiVersion: batch/v1
kind: CronJob
metadata: {name: volume-restore, namespace: shop}
spec:
  suspend: true
  schedule: "0 0 31 2 *" # a day that never comes, in case all CronJobs are resumed
  jobTemplate:
    metadata: {labels: {app: volume-backup}}
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: restic
              image: docker.io/restic/restic:0.18.1
              workingDir: /data
              command:
                - sh
                - -euc
                - |
                  restic unlock
                  restic snapshots

                  # The present files stay in place until the whole snapshot is here and verified.
                  rm -rf .restic/incoming
                  restic restore "$SNAPSHOT" --host shop-data --tag complete --target .restic/incoming --verify

                  rm -f .restic/source
                  before=$(mktemp -d ".restic/before-$(date -u +%Y%m%d)-XXXXXX")
                  find . -mindepth 1 -maxdepth 1 ! -name .restic -print0 | xargs -0 -r mv -t "$before"
                  find .restic/incoming -mindepth 1 -maxdepth 1 -print0 | xargs -0 -r mv -t .
                  rmdir .restic/incoming
                  sync -f .
                  touch .restic/source
                  echo "Restored. What the volume had before is in $before."
              envFrom: [{secretRef: {name: volume-backup}}]
              env:
                - {name: SNAPSHOT, value: latest}
                - {name: RESTIC_CACHE_DIR, value: /tmp/cache}
              resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 2Gi}}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID, MKNOD, SETFCAP]}
              volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: shop-data}}
            - {name: tmp, emptyDir: {}}
