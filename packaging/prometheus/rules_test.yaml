# promtool test rules rules_test.yaml
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy fleet raises nothing
    interval: 1m
    input_series: &well
      - {series: 'muster_quorum{cluster="lab", board="a"}', values: "1x2000"}
      - {series: 'muster_failures_left{cluster="lab", board="a"}', values: "1x2000"}
      - {series: 'muster_voters{cluster="lab", board="a"}', values: "3x2000"}
      - {series: 'muster_voters_wanted{cluster="lab", board="a"}', values: "3x2000"}
      - {series: 'muster_boards{cluster="lab", board="a", standing="gone"}', values: "0x2000"}
      - {series: 'muster_holding{cluster="lab", board="a"}', values: "0x2000"}
      - {series: 'muster_board_info{cluster="lab", board="a", version="1"}', values: "1x2000"}
      - {series: 'muster_board_info{cluster="lab", board="b", version="1"}', values: "1x2000"}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="lab", board="a"}', values: "700x2000"}
      - {series: 'etcd_server_quota_backend_bytes{cluster="lab", board="a"}', values: "1000x2000"}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 30h, exp_samples: [{labels: '{}', value: 0}]}
  - name: one voter of three is gone for good, and nobody takes its seat
    interval: 1m
    input_series:
      - {series: 'muster_quorum{cluster="lab", board="a"}', values: "1x100"}
      - {series: 'muster_failures_left{cluster="lab", board="a"}', values: "0x100"}
      - {series: 'muster_voters_wanted{cluster="lab", board="a"}', values: "3x100"}
      - {series: 'muster_boards{cluster="lab", board="a", standing="gone"}', values: "1x100"}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterNoMargin, exp_alerts: []}
      - eval_time: 16m
        alertname: MusterNoMargin
        exp_alerts:
          - exp_labels: {severity: warning, cluster: lab}
            exp_annotations:
              summary: "lab: writes will stop if one more voter fails"
              description: 'Run "agent status" to see which voter is down, and whether a standby will replace it.'
      - eval_time: 61m
        alertname: MusterBoardGone
        exp_alerts:
          - exp_labels: {severity: warning, cluster: lab}
            exp_annotations:
              summary: "lab: 1 board(s) offline for an hour or more"
              description: 'Run "agent status" to see which. Check their power, network and SD card. If a board will not return, run "agent forget BOARD".'
  - name: all boards warn of the keys, which raises one alert
    interval: 1m
    input_series:
      - {series: 'muster_warning{cluster="lab", board="a", warning="memory/keys"}', values: "1x60"}
      - {series: 'muster_warning_grade{cluster="lab", board="a", warning="memory/keys", grade="weak"}', values: "1x60"}
      - {series: 'muster_warning{cluster="lab", board="b", warning="memory/keys"}', values: "1x60"}
      - {series: 'muster_warning_grade{cluster="lab", board="b", warning="memory/keys", grade="weak"}', values: "1x60"}
    alert_rule_test:
      - {eval_time: 30m, alertname: MusterWarning, exp_alerts: []}
      - eval_time: 6m
        alertname: MusterNearCapacity
        exp_alerts:
          - exp_labels: {severity: warning, grade: weak, cluster: lab, warning: memory/keys}
            exp_annotations:
              summary: "lab may outgrow the memory of a voter: memory/keys"
              description: 'Run "agent doctor" to see which board is affected and what to do.'
  - name: a fleet of one voter has no margin, and that is as its owner wants it
    interval: 1m
    input_series:
      - {series: 'muster_quorum{cluster="one", board="a"}', values: "1x60"}
      - {series: 'muster_failures_left{cluster="one", board="a"}', values: "0x60"}
      - {series: 'muster_voters_wanted{cluster="one", board="a"}', values: "1x60"}
    alert_rule_test:
      - {eval_time: 59m, alertname: MusterNoMargin, exp_alerts: []}
  - name: month-old backups of unchanged data, and changes for which no copy is expected, raise nothing
    interval: 1m
    input_series:
      - {series: 'muster_snapshot_age_seconds{cluster="idle", board="a"}', values: "2592000+60x60"}
      - {series: 'muster_snapshot_lag_seconds{cluster="idle", board="a"}', values: "0x60"}
      - {series: 'muster_snapshot_lag_limit_seconds{cluster="idle", board="a"}', values: "45000x60"}
      - {series: 'muster_copy_age_seconds{cluster="idle", board="a"}', values: "2592000+60x60"}
      - {series: 'muster_copy_lag_seconds{cluster="idle", board="a"}', values: "0x60"}
      - {series: 'muster_copy_lag_limit_seconds{cluster="idle", board="a"}', values: "45000x60"}
      - {series: 'muster_copy_lag_seconds{cluster="busy", board="a"}', values: "2592000+60x60"}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 59m, exp_samples: [{labels: '{}', value: 0}]}
  - name: snapshots and copies have stopped under a writer; each raises one alert for the fleet
    interval: 1m
    input_series:
      - {series: 'muster_snapshot_lag_seconds{cluster="lab", board="a"}', values: "45000+60x60"}
      - {series: 'muster_snapshot_lag_seconds{cluster="lab", board="b"}', values: "45000+60x60"}
      - {series: 'muster_snapshot_lag_limit_seconds{cluster="lab", board="a"}', values: "45000x60"}
      - {series: 'muster_snapshot_lag_limit_seconds{cluster="lab", board="b"}', values: "45000x60"}
      - {series: 'muster_copy_lag_seconds{cluster="lab", board="a"}', values: "172800+60x60"}
      - {series: 'muster_copy_lag_limit_seconds{cluster="lab", board="a"}', values: "172800x60"}
      - {series: 'muster_warning{cluster="lab", board="a", warning="backup/snapshot"}', values: "1x60"}
      - {series: 'muster_warning_grade{cluster="lab", board="a", warning="backup/snapshot", grade="weak"}', values: "1x60"}
      - {series: 'muster_warning{cluster="lab", board="a", warning="backup/copy"}', values: "1x60"}
      - {series: 'muster_warning_grade{cluster="lab", board="a", warning="backup/copy", grade="weak"}', values: "1x60"}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterSnapshotOverdue, exp_alerts: []}
      - {eval_time: 30m, alertname: MusterWarning, exp_alerts: []}
      - eval_time: 30m
        alertname: MusterSnapshotOverdue
        exp_alerts:
          - exp_labels: {severity: warning, grade: broken, cluster: lab}
            exp_annotations:
              summary: "lab: the changes of the last 13h 0m 0s are not in any verified snapshot"
              description: 'Run "agent snapshot save" to take a snapshot now, or to see why snapshots fail.'
      - eval_time: 30m
        alertname: MusterCopyOverdue
        exp_alerts:
          - exp_labels: {severity: warning, grade: broken, cluster: lab}
            exp_annotations:
              summary: "lab: the changes of the last 2d 0h 30m 0s are not in any external copy"
              description: 'Check the storage that backup.to points to, or the timer that runs "agent snapshot export".'
  - name: a long rollout in which the lock moves on raises nothing
    interval: 1m
    input_series:
      - {series: 'muster_rollout_state{cluster="lab", board="a", state="running"}', values: "1x62"}
      - {series: 'muster_rollout_state{cluster="lab", board="a", state="halted"}', values: "0x62"}
      - {series: 'muster_rollout_failures{cluster="lab", board="a"}', values: "0x62"}
      - {series: 'muster_rollout_lock_held_seconds{cluster="lab", board="a"}', values: "0+60x20 0+60x20 0+60x20"}
    promql_expr_test:
      - {expr: 'count(count_over_time(ALERTS[1h])) or vector(0)', eval_time: 1h, exp_samples: [{labels: '{}', value: 0}]}
  - name: a halt, a lock that is held too long and a failed change each raise one alert for their fleet
    interval: 1m
    input_series:
      - {series: 'muster_rollout_state{cluster="halt", board="a", state="halted"}', values: "1x40"}
      - {series: 'muster_rollout_state{cluster="halt", board="b", state="halted"}', values: "1x40"}
      - {series: 'muster_rollout_lock_held_seconds{cluster="halt", board="a"}', values: "300+60x40"}
      - {series: 'muster_warning{cluster="halt", board="a", warning="rollout/halted"}', values: "1x40"}
      - {series: 'muster_warning_grade{cluster="halt", board="a", warning="rollout/halted", grade="weak"}', values: "1x40"}
      - {series: 'muster_rollout_state{cluster="slow", board="a", state="halted"}', values: "0x40"}
      - {series: 'muster_rollout_lock_held_seconds{cluster="slow", board="a"}', values: "0+60x40"}
      - {series: 'muster_rollout_failures{cluster="bad", board="a"}', values: "1x30 0x10"}
      - {series: 'muster_rollout_failures{cluster="bad", board="b"}', values: "1x30 0x10"}
      - {series: 'muster_warning{cluster="bad", board="a", warning="rollout/failed"}', values: "1x30"}
      - {series: 'muster_warning_grade{cluster="bad", board="a", warning="rollout/failed", grade="weak"}', values: "1x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: MusterRolloutHalted, exp_alerts: []}
      - {eval_time: 30m, alertname: MusterWarning, exp_alerts: []}
      - eval_time: 30m
        alertname: MusterRolloutHalted
        exp_alerts:
          - &halted
            exp_labels: {severity: warning, grade: broken, cluster: halt}
            exp_annotations:
              summary: "halt: a rollout is halted, or one board has held the rollout lock for half an hour"
              description: 'Run "agent rollout" to see which board is affected and what to do.'
      - eval_time: 34m
        alertname: MusterRolloutHalted
        exp_alerts:
          - *halted
          - exp_labels: {severity: warning, grade: broken, cluster: slow}
            exp_annotations:
              summary: "slow: a rollout is halted, or one board has held the rollout lock for half an hour"
              description: 'Run "agent rollout" to see which board is affected and what to do.'
      - eval_time: 3m
        alertname: MusterRolloutFailed
        exp_alerts:
          - exp_labels: {severity: warning, grade: weak, cluster: bad}
            exp_annotations:
              summary: "bad: a rollout failed on one board, and will not continue to the others"
              description: 'Run "agent doctor" to see why. Roll out a corrected change, or clear the failure with "agent rollout resume".'
      - {eval_time: 32m, alertname: MusterRolloutFailed, exp_alerts: []}
  - name: no quorum, as two boards say it
    interval: 1m
    input_series:
      - {series: 'muster_quorum{cluster="lab", board="a"}', values: "0x10"}
      - {series: 'muster_quorum{cluster="lab", board="b"}', values: "0x10"}
    alert_rule_test:
      - eval_time: 2m
        alertname: MusterNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, cluster: lab}
            exp_annotations:
              summary: "lab: etcd has no quorum, so reads and writes fail"
              description: 'Run "agent status" to see which voters you need to bring back online.'
  - name: a board that has left raises nothing, not even for its version; one that stays does
    interval: 1m
    input_series:
      - {series: 'muster_boards{cluster="lab", board="a", standing="gone"}', values: "0x1500"}
      - {series: 'muster_boards{cluster="lab", board="a", standing="left"}', values: "1x1500"}
      - {series: 'muster_board_info{cluster="lab", board="a", version="2"}', values: "1x1500"}
      - {series: 'muster_board_info{cluster="lab", board="b", version="1"}', values: "1x1500"}
      - {series: 'muster_left{cluster="lab", board="b"}', values: "1x1500"}
      - {series: 'muster_board_info{cluster="mixed", board="a", version="2"}', values: "1x1500"}
      - {series: 'muster_left{cluster="mixed", board="a"}', values: "0x1500"}
      - {series: 'muster_board_info{cluster="mixed", board="b", version="1"}', values: "1x1500"}
    promql_expr_test:
      - expr: count by (cluster, alertname) (ALERTS)
        eval_time: 25h
        exp_samples: [{labels: '{cluster="mixed", alertname="MusterVersionsDiffer"}', value: 1}]
  - name: a weak supply raises one alert
    interval: 1m
    input_series:
      - {series: 'muster_warning{cluster="lab", board="a", warning="power"}', values: "1x30"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 20m
        exp_samples: [{labels: '{alertname="MusterUnderVoltage"}', value: 1}]
  - name: all boards warn of one that flaps, and raise one alert
    interval: 1m
    input_series:
      - {series: 'muster_warning{cluster="lab", board="a", warning="flapping"}', values: "1x30"}
      - {series: 'muster_warning{cluster="lab", board="b", warning="flapping"}', values: "1x30"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 20m
        exp_samples: [{labels: '{alertname="MusterBoardFlaps"}', value: 1}]
  - name: a warning raises one alert with its grade
    interval: 1m
    input_series:
      - {series: 'muster_warning{cluster="lab", board="a", warning="later"}', values: "1x30"}
      - {series: 'muster_warning_grade{cluster="lab", board="a", warning="later", grade="weak"}', values: "1x30"}
      - {series: 'muster_warning{cluster="lab", board="a", warning="power"}', values: "1x30"}
      - {series: 'muster_warning_grade{cluster="lab", board="a", warning="power", grade="weak"}', values: "1x30"}
    promql_expr_test:
      - expr: count by (alertname, board, grade) (ALERTS)
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MusterWarning", board="a", grade="weak"}', value: 1}
          - {labels: '{alertname="MusterUnderVoltage", board="a", grade="weak"}', value: 1}
  - name: a dead application raises one alert for the fleet, and a short failure none
    interval: 1m
    input_series:
      - {series: 'muster_warning{cluster="lab", board="a", warning="application/down"}', values: "1x30"}
      - {series: 'muster_warning{cluster="lab", board="b", warning="application/down"}', values: "1x30"}
      - {series: 'muster_warning{cluster="some", board="a", warning="application/failing"}', values: "1x30"}
      - {series: 'muster_warning{cluster="short", board="a", warning="application/failing"}', values: "_x19 1 1"}
    promql_expr_test:
      - expr: count by (alertname, cluster, grade) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MusterApplicationDown", cluster="lab", grade="broken"}', value: 1}
          - {labels: '{alertname="MusterApplicationFailing", cluster="some", grade="weak"}', value: 1}
