# Tests of packaging/prometheus-alerts.yml for `promtool test rules`. Each lists all alerts that fire, so every series
# whose instance or job is not in the list is a quiet case. Samples are one minute apart.
rule_files: [../../../../packaging/prometheus-alerts.yml]
evaluation_interval: 1m
tests:
  - name: ClusternodeDown
    interval: 1m
    input_series:
      - {series: 'up{job="redis", instance="never-up"}', values: 0x20}
      - {series: 'up{job="redis", instance="good"}', values: 1x20}
      - {series: 'up{job="pods", instance="stopped"}', values: 1 0x20}
      - {series: 'redis_up{job="pods", instance="stopped"}', values: 1 stale}
      - {series: 'up{job="pods", instance="other-program"}', values: 0x20}
    promql_expr_test:
      - expr: &firing count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClusternodeDown", job="redis", instance="never-up"}', value: 1}
          - {labels: '{alertname="ClusternodeDown", job="pods", instance="stopped"}', value: 1}

  - name: ClusternodeMemoryNearLimit
    interval: 1m
    input_series:
      - {series: 'redis_memory_used_bytes{instance="bad"}', values: 95x20}
      - {series: 'redis_mem_not_counted_for_eviction_bytes{instance="bad"}', values: 0x20}
      - {series: 'redis_memory_max_bytes{instance="bad"}', values: 100x20}
      - {series: 'redis_instance_info{instance="bad", maxmemory_policy="noeviction", role="master"}', values: 1x20}
      - {series: 'redis_memory_used_bytes{instance="good"}', values: 85x20}
      - {series: 'redis_mem_not_counted_for_eviction_bytes{instance="good"}', values: 0x20}
      - {series: 'redis_memory_max_bytes{instance="good"}', values: 100x20}
      - {series: 'redis_instance_info{instance="good", maxmemory_policy="noeviction", role="master"}', values: 1x20}
      - {series: 'redis_memory_used_bytes{instance="buffers"}', values: 95x20}
      - {series: 'redis_mem_not_counted_for_eviction_bytes{instance="buffers"}', values: 10x20}
      - {series: 'redis_memory_max_bytes{instance="buffers"}', values: 100x20}
      - {series: 'redis_instance_info{instance="buffers", maxmemory_policy="noeviction", role="master"}', values: 1x20}
      - {series: 'redis_memory_used_bytes{instance="unlimited"}', values: 95x20}
      - {series: 'redis_mem_not_counted_for_eviction_bytes{instance="unlimited"}', values: 0x20}
      - {series: 'redis_memory_max_bytes{instance="unlimited"}', values: 0x20}
      - {series: 'redis_instance_info{instance="unlimited", maxmemory_policy="noeviction", role="master"}', values: 1x20}
      - {series: 'redis_memory_used_bytes{instance="cache"}', values: 99x20}
      - {series: 'redis_mem_not_counted_for_eviction_bytes{instance="cache"}', values: 0x20}
      - {series: 'redis_memory_max_bytes{instance="cache"}', values: 100x20}
      - {series: 'redis_instance_info{instance="cache", maxmemory_policy="allkeys-lru", role="master"}', values: 1x20}
      - {series: 'redis_memory_used_bytes{instance="replica"}', values: 95x20}
      - {series: 'redis_mem_not_counted_for_eviction_bytes{instance="replica"}', values: 0x20}
      - {series: 'redis_memory_max_bytes{instance="replica"}', values: 100x20}
      - {series: 'redis_instance_info{instance="replica", maxmemory_policy="noeviction", role="slave"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ClusternodeMemoryNearLimit", instance="bad"}', value: 1}

  - name: ClusternodeRejectedConnections
    interval: 1m
    input_series:
      - {series: 'redis_rejected_connections_total{instance="bad"}', values: 0x5 3x20}
      - {series: 'redis_rejected_connections_total{instance="long-ago"}', values: 7x20}
      - {series: 'redis_rejected_connections_total{instance="restarted"}', values: 7x5 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="ClusternodeRejectedConnections", instance="bad"}', value: 1}

  - name: ClusternodeRDBSaveFailed
    interval: 1m
    input_series:
      - {series: 'redis_rdb_last_bgsave_status{instance="bad"}', values: 1 0x20}
      - {series: 'redis_rdb_last_bgsave_status{instance="good"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ClusternodeRDBSaveFailed", instance="bad"}', value: 1}

  - name: ClusternodeAOFWriteFailed
    interval: 1m
    input_series:
      - {series: 'redis_aof_last_write_status{instance="bad"}', values: 1 0x20}
      - {series: 'redis_aof_last_write_status{instance="good"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ClusternodeAOFWriteFailed", instance="bad"}', value: 1}

  - name: ClusternodeAOFRewriteFailed
    interval: 1m
    input_series:
      - {series: 'redis_aof_last_bgrewrite_status{instance="bad"}', values: 0x20}
      - {series: 'redis_aof_enabled{instance="bad"}', values: 1x20}
      - {series: 'redis_aof_last_bgrewrite_status{instance="good"}', values: 1x20}
      - {series: 'redis_aof_enabled{instance="good"}', values: 1x20}
      - {series: 'redis_aof_last_bgrewrite_status{instance="turned-off"}', values: 0x20}
      - {series: 'redis_aof_enabled{instance="turned-off"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ClusternodeAOFRewriteFailed", instance="bad"}', value: 1}

  - name: ClusternodeClusterDown
    interval: 1m
    input_series:
      - {series: 'redis_cluster_state{job="bad", instance="a"}', values: 1 0x20}
      - {series: 'redis_cluster_slots_assigned{job="bad", instance="a"}', values: 16384x20}
      - {series: 'redis_cluster_state{job="bad", instance="b"}', values: 1 0x20}
      - {series: 'redis_cluster_slots_assigned{job="bad", instance="b"}', values: 16384x20}
      - {series: 'redis_cluster_state{job="failover", instance="a"}', values: 1 0 1x20}
      - {series: 'redis_cluster_slots_assigned{job="failover", instance="a"}', values: 16384x20}
      - {series: 'redis_cluster_state{job="new", instance="a"}', values: 0x20}
      - {series: 'redis_cluster_slots_assigned{job="new", instance="a"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ClusternodeClusterDown", job="bad"}', value: 1}

  - name: ClusternodeSlotsFailing
    interval: 1m
    input_series:
      - {series: 'redis_cluster_slots_fail{job="failed", instance="a"}', values: 5461x20}
      - {series: 'redis_cluster_slots_pfail{job="failed", instance="a"}', values: 0x20}
      - {series: 'redis_cluster_state{job="failed", instance="a"}', values: 1x20}
      - {series: 'redis_cluster_slots_fail{job="suspected", instance="a"}', values: 0x20}
      - {series: 'redis_cluster_slots_pfail{job="suspected", instance="a"}', values: 5461x20}
      - {series: 'redis_cluster_state{job="suspected", instance="a"}', values: 1x20}
      - {series: 'redis_cluster_slots_fail{job="failover", instance="a"}', values: 5461 0x20}
      - {series: 'redis_cluster_slots_pfail{job="failover", instance="a"}', values: 0x20}
      - {series: 'redis_cluster_state{job="failover", instance="a"}', values: 1x20}
      - {series: 'redis_cluster_slots_fail{job="down", instance="a"}', values: 5461x20}
      - {series: 'redis_cluster_slots_pfail{job="down", instance="a"}', values: 0x20}
      - {series: 'redis_cluster_state{job="down", instance="a"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="ClusternodeSlotsFailing", job="failed"}', value: 1}
          - {labels: '{alertname="ClusternodeSlotsFailing", job="suspected"}', value: 1}

  - name: ClusternodePrimaryWithoutReplica
    interval: 1m
    input_series:
      - {series: 'redis_connected_slaves{instance="cluster"}', values: 0x20}
      - {series: 'redis_instance_info{instance="cluster", role="master"}', values: 1x20}
      - {series: 'redis_db_keys{instance="cluster", db="db0"}', values: 5x20}
      - {series: 'redis_cluster_enabled{instance="cluster"}', values: 1x20}
      - {series: 'redis_connected_slaves{instance="lost"}', values: 1 0x20}
      - {series: 'redis_instance_info{instance="lost", role="master"}', values: 1x20}
      - {series: 'redis_db_keys{instance="lost", db="db0"}', values: 5x20}
      - {series: 'redis_cluster_enabled{instance="lost"}', values: 0x20}
      - {series: 'redis_connected_slaves{instance="good"}', values: 1x20}
      - {series: 'redis_instance_info{instance="good", role="master"}', values: 1x20}
      - {series: 'redis_db_keys{instance="good", db="db0"}', values: 5x20}
      - {series: 'redis_cluster_enabled{instance="good"}', values: 1x20}
      - {series: 'redis_connected_slaves{instance="replica"}', values: 0x20}
      - {series: 'redis_instance_info{instance="replica", role="slave"}', values: 1x20}
      - {series: 'redis_db_keys{instance="replica", db="db0"}', values: 5x20}
      - {series: 'redis_cluster_enabled{instance="replica"}', values: 1x20}
      - {series: 'redis_connected_slaves{instance="empty"}', values: 0x20}
      - {series: 'redis_instance_info{instance="empty", role="master"}', values: 1x20}
      - {series: 'redis_db_keys{instance="empty", db="db0"}', values: 0x20}
      - {series: 'redis_cluster_enabled{instance="empty"}', values: 1x20}
      - {series: 'redis_connected_slaves{instance="standalone"}', values: 0x20}
      - {series: 'redis_instance_info{instance="standalone", role="master"}', values: 1x20}
      - {series: 'redis_db_keys{instance="standalone", db="db0"}', values: 5x20}
      - {series: 'redis_cluster_enabled{instance="standalone"}', values: 0x20}
      - {series: 'redis_connected_slaves{instance="synchronous"}', values: 0x20}
      - {series: 'redis_instance_info{instance="synchronous", role="master"}', values: 1x20}
      - {series: 'redis_db_keys{instance="synchronous", db="db0"}', values: 5x20}
      - {series: 'redis_cluster_enabled{instance="synchronous"}', values: 1x20}
      # 0 keeps ClusternodeSingleCopy out of this test.
      - {series: 'redis_in_sync_single_copy{instance="synchronous"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="ClusternodePrimaryWithoutReplica", instance="cluster"}', value: 1}
          - {labels: '{alertname="ClusternodePrimaryWithoutReplica", instance="lost"}', value: 1}

  - name: ClusternodeReplicaLinkDown
    interval: 1m
    input_series:
      - {series: 'redis_master_link_up{instance="bad"}', values: 1 0x20}
      - {series: 'redis_master_link_up{instance="good"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ClusternodeReplicaLinkDown", instance="bad"}', value: 1}

  - name: ClusternodeReplicationLag
    interval: 1m
    input_series:
      - {series: 'redis_master_repl_offset{instance="a"}', values: 0+1000x20}
      - {series: 'redis_connected_slave_offset_bytes{instance="a", slave_port="1", slave_state="online"}', values: 0+500x20}
      - {series: 'redis_connected_slave_offset_bytes{instance="a", slave_port="2", slave_state="online"}', values: 0 900+1000x20}
      - {series: 'redis_connected_slave_offset_bytes{instance="a", slave_port="3", slave_state="wait_bgsave"}', values: 0x20}
      - {series: 'redis_master_repl_offset{instance="restarted"}', values: 9000x4 10x20}
      - {series: 'redis_connected_slave_offset_bytes{instance="restarted", slave_port="1", slave_state="online"}', values: 9000x4 10x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ClusternodeReplicationLag", instance="a", slave_port="1", slave_state="online"}', value: 1}

  - name: ClusternodeExecutionStalled
    interval: 1m
    input_series:
      - {series: 'redis_execution_stalled{instance="bad"}', values: 1x20}
      - {series: 'redis_execution_stalled{instance="recovered"}', values: 1 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="ClusternodeExecutionStalled", instance="bad"}', value: 1}

  - name: ClusternodeReplicaDiverged
    interval: 1m
    input_series:
      - {series: 'redis_replica_diverged{instance="bad"}', values: 1x20}
      - {series: 'redis_replica_diverged{instance="repaired"}', values: 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="ClusternodeReplicaDiverged", instance="bad"}', value: 1}

  - name: ClusternodeReplicaMismatch
    interval: 1m
    input_series:
      - {series: 'redis_replica_verify_mismatch{instance="bad"}', values: 1x20}
      - {series: 'redis_replica_verify_mismatch{instance="repaired"}', values: 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="ClusternodeReplicaMismatch", instance="bad"}', value: 1}

  - name: ClusternodeSingleCopy
    interval: 1m
    input_series:
      - {series: 'redis_in_sync_single_copy{instance="bad"}', values: 0 1x20}
      - {series: 'redis_in_sync_single_copy{instance="good"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ClusternodeSingleCopy", instance="bad"}', value: 1}

  - name: ClusternodeReplicaNotInSync
    interval: 1m
    input_series:
      - {series: 'redis_in_sync_member{instance="bad"}', values: 0x20}
      - {series: 'redis_master_link_up{instance="bad", master_port="7000"}', values: 1x20}
      - {series: 'redis_in_sync_member{instance="good"}', values: 1x20}
      - {series: 'redis_master_link_up{instance="good", master_port="7000"}', values: 1x20}
      - {series: 'redis_in_sync_member{instance="standby"}', values: 0x20}
      - {series: 'redis_master_link_up{instance="standby", master_port="7000"}', values: 1x20}
      - {series: 'redis_cluster_region_standby{instance="standby"}', values: 1x20}
      - {series: 'redis_in_sync_member{instance="catching-up"}', values: 0x20}
      - {series: 'redis_master_link_up{instance="catching-up", master_port="7000"}', values: 0x3 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ClusternodeReplicaNotInSync", instance="bad"}', value: 1}

  - name: ClusternodeShardWaiting
    interval: 1m
    input_series:
      - {series: 'redis_in_sync_waiting{instance="bad"}', values: 0 1x20}
      - {series: 'redis_in_sync_waiting{instance="good"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="ClusternodeShardWaiting", instance="bad"}', value: 1}

  - name: ClusternodeCommitsStalled
    interval: 1m
    input_series:
      - {series: 'redis_commit_lag_bytes{instance="bad"}', values: 50x20}
      - {series: 'redis_commit_offset{instance="bad"}', values: 1000x20}
      - {series: 'redis_commit_lag_bytes{instance="busy"}', values: 50x20}
      - {series: 'redis_commit_offset{instance="busy"}', values: 0+1000x20}
      - {series: 'redis_commit_lag_bytes{instance="idle"}', values: 0x20}
      - {series: 'redis_commit_offset{instance="idle"}', values: 1000x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ClusternodeCommitsStalled", instance="bad"}', value: 1}

  - name: ClusternodeSentinelPrimaryDown
    interval: 1m
    input_series:
      - {series: 'redis_sentinel_master_status{instance="a", master_name="bad", master_status="sdown"}', values: 0 stale}
      - {series: 'redis_sentinel_master_status{instance="a", master_name="bad", master_status="odown"}', values: _ 0x20}
      - {series: 'redis_sentinel_master_status{instance="a", master_name="good", master_status="ok"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ClusternodeSentinelPrimaryDown", master_name="bad"}', value: 1}

  - name: ClusternodeSentinelNoQuorum
    interval: 1m
    input_series:
      - {series: 'redis_sentinel_master_ckquorum_status{instance="a", master_name="bad", message="2 usable"}', values: 0 stale}
      - {series: 'redis_sentinel_master_ckquorum_status{instance="a", master_name="bad", message="1 usable"}', values: _ 0x20}
      - {series: 'redis_sentinel_master_ckquorum_status{instance="a", master_name="good", message="OK"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ClusternodeSentinelNoQuorum", master_name="bad"}', value: 1}

  - name: ClusternodeSentinelNoReplica
    interval: 1m
    input_series:
      - {series: 'redis_sentinel_master_ok_slaves{instance="a", master_name="bad"}', values: 0x20}
      - {series: 'redis_sentinel_master_ok_slaves{instance="b", master_name="bad"}', values: 0x20}
      - {series: 'redis_sentinel_master_ok_slaves{instance="a", master_name="good"}', values: 0x20}
      - {series: 'redis_sentinel_master_ok_slaves{instance="b", master_name="good"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ClusternodeSentinelNoReplica", master_name="bad"}', value: 1}

  - name: ClusternodeSentinelTilt
    interval: 1m
    input_series:
      - {series: 'redis_sentinel_tilt{instance="bad"}', values: 0 1x20}
      - {series: 'redis_sentinel_tilt{instance="good"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ClusternodeSentinelTilt", instance="bad"}', value: 1}

  - name: ClusternodeSentinelSaveFailed
    interval: 1m
    input_series:
      - {series: 'redis_sentinel_last_save_status{instance="bad"}', values: 1 0x20}
      - {series: 'redis_sentinel_last_save_status{instance="good"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ClusternodeSentinelSaveFailed", instance="bad"}', value: 1}

  - name: ClusternodeProblem
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{instance="bad", kind="out-of-memory", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{instance="own-rule", kind="rdb-save-failed", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{instance="brief", kind="loading", level="problem"}', values: 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="ClusternodeProblem", instance="bad", kind="out-of-memory", level="problem"}', value: 1}

  - name: ClusternodeWarning
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{instance="bad", kind="replication-credentials", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{instance="own-rule", kind="single-copy", level="warning"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="ClusternodeWarning", instance="bad", kind="replication-credentials", level="warning"}', value: 1}

  - name: ClusternodeNodesDiffer
    interval: 1m
    input_series:
      - {series: 'redis_health_setting{job="bad", instance="a", name="maxmemory", scope="1", value="0"}', values: 1x20}
      - {series: 'redis_health_setting{job="bad", instance="b", name="maxmemory", scope="1", value="9"}', values: 1x20}
      - {series: 'redis_health_setting{job="shards", instance="a", name="maxmemory", scope="1", value="0"}', values: 1x20}
      - {series: 'redis_health_setting{job="shards", instance="b", name="maxmemory", scope="1", value="0"}', values: 1x20}
      - {series: 'redis_health_setting{job="shards", instance="c", name="maxmemory", scope="2", value="9"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClusternodeNodesDiffer", job="bad", name="maxmemory", scope="1"}', value: 1}

  - name: ClusternodeMigrationInterrupted
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="open-slots", level="problem"}', values: 1x20}
      - {series: 'redis_commands_total{job="bad", instance="a", cmd="migrate"}', values: 7x20}
      - {series: 'redis_health_condition{job="keys", instance="a", kind="open-slots", level="problem"}', values: 1x20}
      - {series: 'redis_commands_total{job="keys", instance="b", cmd="migrate"}', values: 0+9x20}
      - {series: 'redis_health_condition{job="empty-slots", instance="a", kind="open-slots", level="problem"}', values: 1x20}
      - {series: 'redis_cluster_current_epoch{job="empty-slots", instance="a"}', values: 0+1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClusternodeMigrationInterrupted", job="bad"}', value: 1}

  - name: ClusternodeVoterLost
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="voter-unreachable", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="voter-unreachable", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="a", kind="voter-abstains", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="voter-abstains", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="voter-unreachable", level="problem"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeVoterLost", job="bad", kind="voter-unreachable"}', value: 1}
          - {labels: '{alertname="ClusternodeVoterLost", job="bad", kind="voter-abstains"}', value: 1}

  - name: ClusternodeVotersWaiting
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="voters-waiting", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="voters-waiting", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="voters-waiting", level="warning"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeVotersWaiting", job="bad"}', value: 1}

  - name: ClusternodeStandbyLag
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="c", instance="bad", kind="standby-lagging", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="c", instance="passing", kind="standby-lagging", level="warning"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeStandbyLag", job="c", instance="bad"}', value: 1}

  - name: ClusternodeStandbyMissing
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="standby-missing", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="standby-unreachable", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="standby-missing", level="warning"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeStandbyMissing", job="bad"}', value: 1}

  - name: ClusternodeRegionLost
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="active-region-lost", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="active-region-lost", level="problem"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="promotion-incomplete", level="problem"}', values: 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeRegionLost", job="bad", kind="active-region-lost"}', value: 1}

  - name: ClusternodeRegionWarning
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="region-switching", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="region-switching", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="region-switching", level="warning"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeRegionWarning", job="bad", kind="region-switching"}', value: 1}

  - name: a primary with only standbys
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="c", instance="only-standbys", kind="no-replica", level="warning"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodePrimaryWithoutReplica", job="c", instance="only-standbys"}', value: 1}

  - name: ClusternodeAutopilotPaused
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="autopilot-paused", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="autopilot-paused", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="autopilot-paused", level="warning"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeAutopilotPaused", job="bad"}', value: 1}

  - name: ClusternodeAutopilotWaiting
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="autopilot-waiting", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="autopilot-waiting", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="autopilot-waiting", level="warning"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeAutopilotWaiting", job="bad"}', value: 1}

  - name: ClusternodeVotersMisplaced
    interval: 1m
    input_series:
      - {series: 'redis_health_condition{job="bad", instance="a", kind="too-few-voters", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="too-few-voters", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="a", kind="voters-in-one-zone", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="voters-in-one-zone", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="a", kind="witness-without-vote", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="bad", instance="b", kind="witness-without-vote", level="warning"}', values: 1x20}
      - {series: 'redis_health_condition{job="passing", instance="c", kind="too-few-voters", level="warning"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClusternodeVotersMisplaced", job="bad", kind="too-few-voters"}', value: 1}
          - {labels: '{alertname="ClusternodeVotersMisplaced", job="bad", kind="voters-in-one-zone"}', value: 1}
          - {labels: '{alertname="ClusternodeVotersMisplaced", job="bad", kind="witness-without-vote"}', value: 1}

  - name: ClusternodeArchiveBehind
    interval: 1m
    input_series:
      - {series: 'redis_archive_restore_point_age_seconds{instance="bad"}', values: 40+60x5}
      - {series: 'redis_health_condition{instance="bad", kind="archive-behind", level="problem"}', values: 1x5}
      - {series: 'redis_archive_restore_point_age_seconds{instance="good"}', values: 1x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="ClusternodeArchiveBehind", instance="bad"}', value: 1}

  - name: ClusternodeArchiveGap
    interval: 1m
    input_series:
      - {series: 'redis_archive_gaps_total{instance="bad"}', values: 0 0 0 1 1 1}
      - {series: 'redis_archive_gaps_total{instance="earlier"}', values: 1x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="ClusternodeArchiveGap", instance="bad"}', value: 1}
