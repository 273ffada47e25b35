# Prometheus alert rules. They expect the scrape job to be named karasu.
groups:
  - name: karasu
    rules:
      - alert: KarasuDown
        expr: up{job="karasu"} == 0 or absent(up{job="karasu"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Karasu is not answering. Jobs still run, but are not tuned."
      - alert: KarasuNotReady
        expr: karasu_ready == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Karasu cannot write its databases or reconcile with peers, or a task is stuck. See /readyz."
      - alert: KarasuWatchFailing
        expr: karasu_watches_failing > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A watched folder or bucket cannot be listed. See karasu doctor."
      - alert: KarasuLogsUnreadable
        expr: karasu_watch_unreadable_files > min_over_time(karasu_watch_unreadable_files[6h])
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Watched logs cannot be imported. The daemon's log names them."
      - alert: KarasuCredentialExpiring
        expr: karasu_credential_expiry_timestamp_seconds - time() < 14 * 86400 > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} expires within 14 days."
      - alert: KarasuCredentialExpired
        expr: karasu_credential_expiry_timestamp_seconds <= time()
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} has expired. Replace or revoke it."
      - alert: KarasuJobsRejected
        expr: |
          increase(karasu_requests_total{procedure=~"BeginRun|FinishRun", code=~"unauthenticated|permission_denied|internal"}[1h]) > 0
          or (karasu_requests_total{procedure=~"BeginRun|FinishRun", code=~"unauthenticated|permission_denied|internal"} unless karasu_requests_total offset 1h)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.procedure }} failed with {{ $labels.code }}, so jobs run untuned or unreported."
      - alert: KarasuTuningSuspended
        expr: karasu_tuning_suspended_jobs > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Tuning is suspended for some jobs. See karasu tune status."
      - alert: KarasuSharingHeld
        expr: karasu_sharing_held == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Sharing is paused after a restore or a lost history. See karasu share resume."
      - alert: KarasuPeersUnreachable
        expr: karasu_bootstrap_peers_unreachable > 0 and karasu_peers_connected == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "No configured peer is reachable. See karasu doctor."
      - alert: KarasuRecordsDropped
        expr: |
          increase(karasu_records_rejected_total{reason=~"store_failed|quota_total"}[1h]) > 0
          or (karasu_records_rejected_total{reason=~"store_failed|quota_total"} > 0 unless karasu_records_rejected_total offset 1h)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Records from peers cannot be stored ({{ $labels.reason }})."
