# Copied from deploy/monitoring/alerts.yaml by deploy/helm/generate.sh.
groups:
  - name: quorate
    rules:
      - alert: QuorateMemberDown
        expr: |
          (up == 0 and on (job) max_over_time(quorate_build_info[1d]))
          or up{job=~".*quorate.*"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          runbook_url: docs/troubleshooting/troubleshooting.md#a-member-is-down

      - alert: QuorateClusterDown
        expr: |
          max by (job) (up) == 0
          and on (job) (max_over_time(quorate_build_info[1d]) or up{job=~".*quorate.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.job }} can be scraped."
          runbook_url: docs/troubleshooting/troubleshooting.md#there-is-no-leader

      # Deleted or unscheduled pods leave service discovery, so their "up" series end instead of turning 0.
      - alert: QuorateClusterMissing
        expr: |
          group by (job) (max_over_time(quorate_build_info[1d]) or max_over_time(up{job=~".*quorate.*"}[1d]))
          unless on (job) up
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Service discovery finds no member of {{ $labels.job }}."
          runbook_url: docs/troubleshooting/troubleshooting.md#all-members-are-missing

      - alert: QuoratePeerDisconnected
        expr: |
          min by (job, instance) (etcd_network_active_peers) == 0
          and on (job, instance) quorate_build_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no connection to another member."
          runbook_url: docs/troubleshooting/troubleshooting.md#a-member-is-down

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader == 0 and on (job, instance) quorate_build_info
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          runbook_url: docs/troubleshooting/troubleshooting.md#there-is-no-leader

      - alert: QuorateFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 5 and on (job, instance) quorate_build_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen more than 5 leader changes in 15 minutes."
          runbook_url: docs/troubleshooting/troubleshooting.md#the-leader-changes-often

      - alert: QuorateQuorumStalled
        expr: max by (job) (quorate_raft_quorum_stalled) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has a leader, but cannot replicate new entries to a quorum."
          runbook_url: docs/troubleshooting/troubleshooting.md#a-member-is-stalled

      - alert: QuorateMemberStalled
        expr: max by (job, name, cause) (quorate_raft_member_stalled) == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} is stalled (cause: {{ $labels.cause }})."
          runbook_url: docs/troubleshooting/troubleshooting.md#a-member-is-stalled

      - alert: QuorateFollowerBehind
        expr: quorate_raft_follower_lag_bytes > 64 * 2^20
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a follower that is more than 64 MiB behind."
          runbook_url: docs/troubleshooting/troubleshooting.md#a-follower-is-behind

      - alert: QuoratePutsRejected
        expr: |
          max by (job, instance) (etcd_debugging_server_alarms{alarm_type="NOSPACE"}) == 1
          and on (job, instance) quorate_build_info
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects puts because of the NOSPACE alarm."
          runbook_url: docs/troubleshooting/troubleshooting.md#puts-are-rejected

      - alert: QuorateQuotaNearlyFull
        expr: |
          (etcd_mvcc_db_total_size_in_bytes - quorate_store_freeable_bytes or etcd_mvcc_db_total_size_in_bytes)
          / quorate_store_quota_bytes > 0.8
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its quota."
          runbook_url: docs/troubleshooting/troubleshooting.md#the-store-is-near-its-quota

      - alert: QuorateMemoryNearlyFull
        expr: quorate_store_memory_used_bytes / quorate_store_memory_limit_bytes > 0.8
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of the memory at which puts stop."
          runbook_url: docs/troubleshooting/troubleshooting.md#memory-is-running-out

      - alert: QuorateDiskNearlyFull
        expr: quorate_disk_headroom_bytes < clamp_max(0.2 * quorate_disk_size_bytes, 5 * 2^30)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is close to its disk reserve."
          runbook_url: docs/troubleshooting/troubleshooting.md#disk-space-is-running-out

      - alert: QuorateDiskFillingUp
        expr: |
          predict_linear(quorate_disk_headroom_bytes[1h], 4 * 3600) < 0
          and quorate_disk_headroom_bytes < 0.4 * quorate_disk_size_bytes
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will reach its disk reserve within 4 hours."
          runbook_url: docs/troubleshooting/troubleshooting.md#disk-space-is-running-out

      - alert: QuorateDiskFull
        expr: quorate_storage_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its WAL because the disk is full."
          runbook_url: docs/troubleshooting/troubleshooting.md#disk-space-is-running-out

      - alert: QuoratePutsStalled
        expr: quorate_puts_stalled == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} holds back puts, because a checkpoint is not finishing."
          runbook_url: docs/troubleshooting/troubleshooting.md#requests-fail

      - alert: QuorateSlowRequests
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(grpc_server_handling_seconds_bucket{
              grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant|Commit"}[5m])
            or rate(quorate_http_request_duration_seconds_bucket{route=~"key|keys|txn"}[5m])
          )) > 0.5 and on (job, instance) quorate_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a p99 request latency above 500 ms."
          runbook_url: docs/troubleshooting/troubleshooting.md#requests-are-slow

      - alert: QuorateSlowDisk
        expr: |
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.25
          and on (job, instance) quorate_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a p99 fsync latency above 250 ms."
          runbook_url: docs/troubleshooting/troubleshooting.md#requests-are-slow

      - alert: QuorateSlowPeer
        expr: |
          histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])) > 0.25
          and on (job, instance) quorate_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a p99 round trip to a peer above 250 ms."
          runbook_url: docs/troubleshooting/troubleshooting.md#requests-are-slow

      - alert: QuorateRequestsFailing
        expr: |
          sum by (job, instance) (rate(grpc_server_handled_total{grpc_type="unary", grpc_method!~"Lock|Campaign",
            grpc_code=~"Unavailable|DeadlineExceeded|Internal|DataLoss"}[5m]))
          / sum by (job, instance) (rate(grpc_server_handled_total{grpc_type="unary"}[5m])) > 0.05
          and on (job, instance) quorate_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails more than 5% of gRPC requests."
          runbook_url: docs/troubleshooting/troubleshooting.md#requests-fail

      - alert: QuorateOverloaded
        expr: |
          rate(quorate_memory_budget_rejections_total[5m]) > 0
          or rate(quorate_client_connections_rejected_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects requests or connections because of its limits."
          runbook_url: docs/troubleshooting/troubleshooting.md#requests-fail

      - alert: QuorateCorruption
        expr: |
          (max by (job, instance) (etcd_debugging_server_alarms{alarm_type="CORRUPT"}) == 1
            and on (job, instance) quorate_build_info)
          or quorate_storage_damaged_values > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports the CORRUPT alarm or values that it cannot read."
          runbook_url: docs/troubleshooting/troubleshooting.md#data-is-damaged

      - alert: QuorateFilesMissing
        expr: quorate_storage_files_missing == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost its data directory or WAL. Do not restart it yet."
          runbook_url: docs/troubleshooting/troubleshooting.md#the-data-directory-was-deleted

      - alert: QuorateWalGap
        expr: quorate_storage_wal_gap == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} started without one of its WAL files, and may have lost writes."
          runbook_url: docs/troubleshooting/troubleshooting.md#a-wal-file-is-missing

      - alert: QuorateDamagedFiles
        expr: quorate_storage_damaged_files_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged files since startup."
          runbook_url: docs/troubleshooting/troubleshooting.md#data-is-damaged

      - alert: QuorateBackupFailing
        expr: quorate_backup_failing == 1 or quorate_backup_age_seconds > 2 * quorate_backup_interval_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has failing or overdue backups."
          runbook_url: docs/troubleshooting/troubleshooting.md#backups-fail

      - alert: QuorateBackupChangesBehind
        expr: quorate_backup_changes_age_seconds > 2 * quorate_backup_changes_interval_seconds + 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A restore would lose {{ $value | humanizeDuration }} of writes, according to {{ $labels.instance }}."
          runbook_url: docs/troubleshooting/troubleshooting.md#backups-fail

      - alert: QuorateAuditLogFailing
        expr: quorate_audit_log_failing == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log."
          runbook_url: docs/troubleshooting/troubleshooting.md#the-audit-log-fails

      - alert: QuorateCertificateExpiring
        expr: quorate_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires within 7 days."
          runbook_url: docs/troubleshooting/troubleshooting.md#a-certificate-expires
