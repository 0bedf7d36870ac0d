# Run with: promtool test rules alerts.test.yaml
# In each test, the alert must fire for the instance "bad", and for no other.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'up{instance="bad"}', values: 0x60}
      - {series: 'up{instance="good"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateMemberDown", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="a", job="bad"}', values: 1 stale}
      - {series: 'up{instance="a", job="bad"}', values: 1 0x60}
      - {series: 'up{instance="b", job="quorate"}', values: 0x60}
      - {series: 'up{instance="c", job="quorate"}', values: 1x60}
      - {series: 'up{instance="d", job="other"}', values: 0x60}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateClusterDown", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{job="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="a", job="bad"}', values: 1x10 stale}
      - {series: 'up{instance="a", job="bad"}', values: 1x10 stale}
      - {series: 'up{instance="b", job="quorate-never-started"}', values: 0x10 stale}
      - {series: 'quorate_build_info{instance="c", job="moved"}', values: 1x10 stale}
      - {series: 'up{instance="c", job="moved"}', values: 1x10 stale}
      - {series: 'up{instance="d", job="moved"}', values: _x11 1x50}
      - {series: 'up{instance="e", job="other"}', values: 1x10 stale}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateClusterMissing", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{job="bad"}', value: 1}, {labels: '{job="quorate-never-started"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'etcd_network_active_peers{instance="bad"}', values: 0x60}
      - {series: 'etcd_network_active_peers{instance="good"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuoratePeerDisconnected", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'etcd_server_has_leader{instance="bad"}', values: 0x60}
      - {series: 'etcd_server_has_leader{instance="good"}', values: 1x60}
      - {series: 'etcd_server_has_leader{instance="etcd"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateNoLeader", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'etcd_server_leader_changes_seen_total{instance="bad"}', values: 0+1x60}
      - {series: 'etcd_server_leader_changes_seen_total{instance="good"}', values: 1x35 2 3 4x25}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateFrequentElections", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_raft_quorum_stalled{job="bad"}', values: 1x60}
      - {series: 'quorate_raft_quorum_stalled{job="good"}', values: 0x44 1 0x10}
      - {series: 'quorate_raft_member_stalled{instance="a", name="bad", cause="link"}', values: 1x60}
      - {series: 'quorate_raft_member_stalled{instance="b", name="bad", cause="link"}', values: 1x60}
      - {series: 'quorate_raft_member_stalled{instance="a", name="good", cause="behind"}', values: _x44 1 1 stale}
      - {series: 'quorate_storage_files_missing{instance="bad"}', values: 1x60}
      - {series: 'quorate_storage_files_missing{instance="good"}', values: 0x60}
      - {series: 'quorate_storage_wal_gap{instance="bad"}', values: 1x60}
      - {series: 'quorate_storage_wal_gap{instance="good"}', values: 0x60}
      - {series: 'quorate_audit_log_failing{instance="bad"}', values: 1x60}
      - {series: 'quorate_audit_log_failing{instance="good"}', values: 0x60}
      - {series: 'quorate_puts_stalled{instance="bad"}', values: 1x60}
      - {series: 'quorate_puts_stalled{instance="good"}', values: 0x43 1 0x15}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuoratePutsStalled", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="QuorateAuditLogFailing", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
      - expr: count by (job) (ALERTS{alertname="QuorateQuorumStalled", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{job="bad"}', value: 1}]
      - expr: count by (name, cause) (ALERTS{alertname="QuorateMemberStalled", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{name="bad", cause="link"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="QuorateWalGap", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="QuorateFilesMissing", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_raft_follower_lag_bytes{instance="bad"}', values: 1e8x60}
      - {series: 'quorate_raft_follower_lag_bytes{instance="good"}', values: 1e6x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateFollowerBehind", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'etcd_debugging_server_alarms{instance="bad", alarm_type="NOSPACE"}', values: 1x60}
      - {series: 'etcd_debugging_server_alarms{instance="good", alarm_type="NOSPACE"}', values: 1x5 stale}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuoratePutsRejected", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="bad"}', values: 81x60}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="good"}', values: 79x60}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="history"}', values: 99x60}
      - {series: 'quorate_store_freeable_bytes{instance="history"}', values: 20x60}
      - {series: 'quorate_store_quota_bytes{instance="history"}', values: 100x60}
      - {series: 'quorate_store_quota_bytes{instance="bad"}', values: 100x60}
      - {series: 'quorate_store_quota_bytes{instance="good"}', values: 100x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateQuotaNearlyFull", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_store_memory_used_bytes{instance="bad"}', values: 81x60}
      - {series: 'quorate_store_memory_used_bytes{instance="good"}', values: 79x60}
      - {series: 'quorate_store_memory_limit_bytes{instance="bad"}', values: 100x60}
      - {series: 'quorate_store_memory_limit_bytes{instance="good"}', values: 100x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateMemoryNearlyFull", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_disk_headroom_bytes{instance="bad"}', values: 1e9x60}
      - {series: 'quorate_disk_headroom_bytes{instance="good"}', values: 1e10x60}
      - {series: 'quorate_disk_size_bytes{instance="bad"}', values: 1e10x60}
      - {series: 'quorate_disk_size_bytes{instance="good"}', values: 1e12x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateDiskNearlyFull", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_disk_headroom_bytes{instance="bad"}', values: 2e11-1e9x60}
      - {series: 'quorate_disk_headroom_bytes{instance="good"}', values: 2e11-1e6x60}
      - {series: 'quorate_disk_size_bytes{instance="bad"}', values: 1e12x60}
      - {series: 'quorate_disk_size_bytes{instance="good"}', values: 1e12x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateDiskFillingUp", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_storage_full{instance="bad"}', values: 1x60}
      - {series: 'quorate_storage_full{instance="good"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateDiskFull", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'grpc_server_handling_seconds_bucket{instance="bad", grpc_method="Put", le="0.256"}', values: 0+0x60}
      - {series: 'grpc_server_handling_seconds_bucket{instance="good", grpc_method="Put", le="0.256"}', values: 0+60x60}
      - {series: 'grpc_server_handling_seconds_bucket{instance="bad", grpc_method="Put", le="8.192"}', values: 0+60x60}
      - {series: 'grpc_server_handling_seconds_bucket{instance="good", grpc_method="Put", le="8.192"}', values: 0+60x60}
      - {series: 'grpc_server_handling_seconds_bucket{instance="bad", grpc_method="Put", le="+Inf"}', values: 0+60x60}
      - {series: 'grpc_server_handling_seconds_bucket{instance="good", grpc_method="Put", le="+Inf"}', values: 0+60x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateSlowRequests", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="bad", le="0.128"}', values: 0+0x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="good", le="0.128"}', values: 0+60x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="bad", le="8.192"}', values: 0+60x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="good", le="8.192"}', values: 0+60x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="bad", le="+Inf"}', values: 0+60x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="good", le="+Inf"}', values: 0+60x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateSlowDisk", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="bad", le="0.128"}', values: 0+0x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="good", le="0.128"}', values: 0+60x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="bad", le="8.192"}', values: 0+60x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="good", le="8.192"}', values: 0+60x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="bad", le="+Inf"}', values: 0+60x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="good", le="+Inf"}', values: 0+60x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateSlowPeer", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'grpc_server_handled_total{instance="bad", grpc_type="unary", grpc_code="OK"}', values: 0+90x60}
      - {series: 'grpc_server_handled_total{instance="good", grpc_type="unary", grpc_code="OK"}', values: 0+90x60}
      - series: >-
          grpc_server_handled_total{
          instance="bad", grpc_type="unary", grpc_code="Unavailable"}
        values: 0+10x60
      - series: >-
          grpc_server_handled_total{
          instance="good", grpc_type="unary", grpc_code="Unavailable"}
        values: 0+1x60
      - series: >-
          grpc_server_handled_total{
          instance="good", grpc_type="unary", grpc_code="DeadlineExceeded", grpc_method="Lock"}
        values: 0+50x60
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateRequestsFailing", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_memory_budget_rejections_total{instance="bad"}', values: 0+5x60}
      - {series: 'quorate_memory_budget_rejections_total{instance="good"}', values: 5x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateOverloaded", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_build_info{instance="bad"}', values: 1x60}
      - {series: 'quorate_build_info{instance="good"}', values: 1x60}
      - {series: 'quorate_storage_damaged_values{instance="bad"}', values: 1x60}
      - {series: 'quorate_storage_damaged_values{instance="good"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateCorruption", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_storage_damaged_files_total{instance="bad"}', values: 1x60}
      - {series: 'quorate_storage_damaged_files_total{instance="good"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateDamagedFiles", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_backup_age_seconds{instance="bad"}', values: 7300x60}
      - {series: 'quorate_backup_age_seconds{instance="good"}', values: 3700x60}
      - {series: 'quorate_backup_interval_seconds{instance="bad"}', values: 3600x60}
      - {series: 'quorate_backup_interval_seconds{instance="good"}', values: 3600x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateBackupFailing", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_backup_changes_age_seconds{instance="bad"}', values: 5+60x20}
      - {series: 'quorate_backup_changes_age_seconds{instance="good"}', values: 5x7 65 125 185 5x9}
      - {series: 'quorate_backup_changes_interval_seconds{instance="bad"}', values: 10x20}
      - {series: 'quorate_backup_changes_interval_seconds{instance="good"}', values: 10x20}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateBackupChangesBehind", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'quorate_tls_certificate_expiry_timestamp_seconds{instance="bad"}', values: 500000x60}
      - {series: 'quorate_tls_certificate_expiry_timestamp_seconds{instance="good"}', values: 700000x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateCertificateExpiring", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
