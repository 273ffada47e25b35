# For promtool test rules: nothing fires in the first hour, and then everything goes wrong.
rule_files: [chart/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="karasu"}', values: 1x60 0x120}
      - {series: 'karasu_ready', values: 1x60 0x120}
      - {series: 'karasu_watches_failing', values: 0x60 1x120}
      - {series: 'karasu_watch_unreadable_files', values: 2x60 3x120}
      - {series: 'karasu_credential_expiry_timestamp_seconds{kind="token",name="jobs"}', values: 1213200x180}
      - {series: 'karasu_credential_expiry_timestamp_seconds{kind="certificate",name="api"}', values: 3600x180}
      - {series: 'karasu_requests_total{procedure="BeginRun",code="unauthenticated"}', values: _x140 1x40}
      - {series: 'karasu_tuning_suspended_jobs', values: 0x60 2x120}
      - {series: 'karasu_sharing_held', values: 1x180}
      - {series: 'karasu_bootstrap_peers_unreachable', values: 1x180}
      - {series: 'karasu_peers_connected', values: 1x60 0x120}
      - {series: 'karasu_records_rejected_total{reason="quota_total"}', values: 0x60 0+1x120}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", kind!="certificate"}
        eval_time: 55m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 170m
        exp_samples:
          - {labels: '{alertname="KarasuDown"}', value: 1}
          - {labels: '{alertname="KarasuNotReady"}', value: 1}
          - {labels: '{alertname="KarasuWatchFailing"}', value: 1}
          - {labels: '{alertname="KarasuLogsUnreadable"}', value: 1}
          - {labels: '{alertname="KarasuCredentialExpiring"}', value: 1}
          - {labels: '{alertname="KarasuCredentialExpired"}', value: 1}
          - {labels: '{alertname="KarasuJobsRejected"}', value: 1}
          - {labels: '{alertname="KarasuTuningSuspended"}', value: 1}
          - {labels: '{alertname="KarasuSharingHeld"}', value: 1}
          - {labels: '{alertname="KarasuPeersUnreachable"}', value: 1}
          - {labels: '{alertname="KarasuRecordsDropped"}', value: 1}
  # A counter is absent until its first event, so a single burst shows no increase.
  - interval: 1m
    input_series:
      - {series: 'up{job="karasu"}', values: 1x180}
      - {series: 'karasu_records_rejected_total{reason="store_failed"}', values: _x70 40x110}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="KarasuRecordsDropped"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 170m
        exp_samples: []
