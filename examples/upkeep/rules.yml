# Prometheus's rules for `bastide watch --listen` and `bastide maintain --every --listen`. Name the scrape job bastide.
groups:
  - name: bastide-watcher
    rules:
      - alert: BastideWatcherDown
        expr: up{job="bastide"} == 0 or absent(up{job="bastide"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: bastide does not run, so nothing watches its estate
          command: systemctl status 'bastide-maintain@*'
      - alert: BastideStatusOld
        expr: time() - bastide_status_time_seconds > 1800
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.estate }} could not be read for half an hour"
          command: bastide status ENV
      - alert: BastideUpkeepFails
        expr: time() - bastide_maintain_success_time_seconds > 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.estate }} had no whole round of upkeep for an hour"
          command: bastide maintain ENV --dry-run

  # Leave this group out if the file has maintenance.alerts, which tells the same with its causes.
  - name: bastide-estate
    rules:
      - alert: BastideProblems
        expr: max by (estate) (bastide_maintain_problems or bastide_problems) > 0 # for maintain, an upgrade that waits is none
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.estate }} has had problems for an hour"
          command: bastide maintain ENV --dry-run
      - alert: BastideNodeDown
        expr: bastide_node_healthy == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} does not run, or is not Ready"
          command: bastide status ENV
      - alert: BastideEtcdWithoutQuorum
        expr: avg by (estate, instance) (bastide_etcd_member_healthy{role=~"voter|unknown"}) <= 0.5
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "no majority of the members of etcd works in {{ $labels.estate }}"
          command: bastide status ENV
      - alert: BastideEtcdAlarm
        expr: bastide_etcd_alarms > 0
        labels: {severity: critical}
        annotations:
          summary: "etcd of {{ $labels.estate }} is full or corrupt"
          command: bastide status ENV
      - alert: BastideSnapshotOld
        expr: time() - bastide_etcd_snapshot_time_seconds > 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: "the newest snapshot of {{ $labels.estate }} is older than two days"
          command: bastide etcd snapshot ENV
      - alert: BastideCredentialExpires
        expr: bastide_expiry_time_seconds{credential!="the estate"} - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.credential }} of {{ $labels.estate }} expires within two weeks"
          command: bastide status ENV
