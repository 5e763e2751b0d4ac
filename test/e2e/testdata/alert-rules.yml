# For promtool test rules. All of good is in order, and all of bad is wrong. Time starts at 0.
rule_files: [../../examples/upkeep/rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="bastide",instance="good"}', values: 1x120}
      - {series: 'up{job="bastide",instance="bad",estate="bad"}', values: 0x120}
      - {series: 'bastide_status_time_seconds{estate="good"}', values: 0+60x120}
      - {series: 'bastide_status_time_seconds{estate="bad"}', values: 0x120}
      - {series: 'bastide_maintain_success_time_seconds{estate="good"}', values: 0+60x120}
      - {series: 'bastide_maintain_success_time_seconds{estate="bad"}', values: 0x120}
      - {series: 'bastide_maintain_problems{estate="good"}', values: 0x100 1x20}
      - {series: 'bastide_maintain_problems{estate="bad"}', values: 1x120}
      - {series: 'bastide_problems{estate="good"}', values: 1x120} # an upgrade waits for its window
      - {series: 'bastide_problems{estate="bad"}', values: 2x120}
      - {series: 'bastide_node_healthy{estate="good",node="rebooting"}', values: 1x110 0x10}
      - {series: 'bastide_node_healthy{estate="bad",node="dead"}', values: 0x120}
      - {series: 'bastide_etcd_member_healthy{estate="good",member="1",role="voter"}', values: 1x120}
      - {series: 'bastide_etcd_member_healthy{estate="good",member="2",role="voter"}', values: 1x120}
      - {series: 'bastide_etcd_member_healthy{estate="good",member="3",role="voter"}', values: 0x120}
      - {series: 'bastide_etcd_member_healthy{estate="good",member="4",role="learner"}', values: 0x120}
      - {series: 'bastide_etcd_member_healthy{estate="bad",member="1",role="voter"}', values: 1x120}
      - {series: 'bastide_etcd_member_healthy{estate="bad",member="2",role="unknown"}', values: 0x120}
      - {series: 'bastide_etcd_alarms{estate="good"}', values: 0x120}
      - {series: 'bastide_etcd_alarms{estate="bad"}', values: 1x120}
      - {series: 'bastide_etcd_snapshot_time_seconds{estate="good"}', values: -86400x120}
      - {series: 'bastide_etcd_snapshot_time_seconds{estate="bad"}', values: -172800x120}
      - {series: 'bastide_expiry_time_seconds{estate="good",credential="the estate"}', values: 9000x120}
      - {series: 'bastide_expiry_time_seconds{estate="good",credential="key"}', values: 2000000x120}
      - {series: 'bastide_expiry_time_seconds{estate="bad",credential="key"}', values: 1000000x120}
    promql_expr_test:
      - expr: count by (estate) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{estate="bad"}', value: 9}]
      - expr: count(count by (alertname) (ALERTS{alertstate="firing"}))
        eval_time: 2h
        exp_samples: [{labels: "{}", value: 9}]
  - interval: 1m # only watch runs
    input_series: [{series: 'bastide_problems{estate="bad"}', values: 1x120}]
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing",alertname="BastideProblems"})
        eval_time: 2h
        exp_samples: [{labels: "{}", value: 1}]
  - interval: 1m # nothing is scraped
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="BastideWatcherDown"}', value: 1}]
