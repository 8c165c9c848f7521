# Alerts for a fleet. docs/operate/monitoring.md says how Prometheus finds it, and what each alert means.
# "go test ./cmd/agent -update" writes the grades, the list of warnings in MusterWarning, and the description of an alert
# for one warning with a fixed remedy. It takes them from internal/problem, by the comments "Warnings:".
groups:
  - name: muster
    rules:
      - alert: MusterNoQuorum
        expr: max by (cluster) (muster_quorum) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: etcd has no quorum, so reads and writes fail"
          description: 'Run "agent status" to see which voters you need to bring back online.'
      - alert: MusterNoMargin
        expr: >
          min by (cluster) (muster_failures_left) == 0
          and on (cluster) max by (cluster) (muster_voters_wanted) > 1
          and on (cluster) max by (cluster) (muster_quorum) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: writes will stop if one more voter fails"
          description: 'Run "agent status" to see which voter is down, and whether a standby will replace it.'
      - alert: MusterBoardGone
        expr: max by (cluster) (muster_boards{standing="gone"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $value }} board(s) offline for an hour or more"
          description: 'Run "agent status" to see which. Check their power, network and SD card. If a board will not return, run "agent forget BOARD".'
      - alert: MusterBoardHolds
        expr: muster_holding == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.board }} is blocked, waiting for you or for another board"
          description: 'Run "agent explain" on {{ $labels.board }} to see what it is waiting for.'
      - alert: MusterSeatEmpty
        expr: max by (cluster) (muster_voters) < on (cluster) max by (cluster) (muster_voters_wanted)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has {{ $value }} voters, fewer than its profile asks for"
          description: "No standby is available to become the missing voter. Add a board."
      - alert: MusterWarning
        expr: >
          muster_warning_grade == 1
          unless ignoring (grade) muster_warning{warning=~"flapping|power|application/down|application/failing|memory/.+|backup/snapshot|backup/copy|rollout/halted|rollout/confirm|rollout/failed"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.board }} has a warning: {{ $labels.warning }}"
          description: 'Run "agent status" on {{ $labels.board }} for the details and the next step.'
      - alert: MusterBoardFlaps # Warnings: flapping
        expr: max by (cluster) (muster_warning{warning="flapping"}) == 1
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }}: a board keeps going offline"
          description: 'Run "agent status" to see which board. Check its power supply and network cable.'
      # By the warning: most dips fall between two scrapes.
      - alert: MusterUnderVoltage # Warnings: power
        expr: muster_warning{warning="power"} == 1
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.board }} has had under-voltage within the last day"
          description: 'Use a stronger power supply or a shorter power cable. This warning clears a day after the last voltage drop.'
      # Every board has these warnings, so each is raised once for the fleet.
      - alert: MusterApplicationDown # Warnings: application/down
        expr: max by (cluster) (muster_warning{warning="application/down"}) == 1
        for: 1m
        labels: {severity: critical, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: an application check (rollout.checks) fails on all boards"
          description: 'Check the application''s log on one of the boards, and restart the application. Muster does not restart applications.'
      - alert: MusterApplicationFailing # Warnings: application/failing
        expr: max by (cluster) (muster_warning{warning="application/failing"}) == 1
        for: 2m
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }}: an application check (rollout.checks) has started to fail on a board"
          description: 'Check the application''s log on that board, and restart the application. If you stopped it on purpose, reset the check: run "agent profile set rollout.checks=LIST" without the URL, and then again with it.'
      - alert: MusterNearCapacity # Warnings: memory/.+
        expr: max by (cluster, warning) (muster_warning{warning=~"memory/.+"}) == 1
        for: 5m
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }} may outgrow the memory of a voter: {{ $labels.warning }}"
          description: 'Run "agent doctor" to see which board is affected and what to do.'
      # By lag, not by age: an idle cluster takes no snapshots, and its old one lacks nothing.
      - alert: MusterSnapshotOverdue # Warnings: backup/snapshot
        expr: max by (cluster) (muster_snapshot_lag_seconds > muster_snapshot_lag_limit_seconds)
        for: 15m
        labels: {severity: warning, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: the changes of the last {{ $value | humanizeDuration }} are not in any verified snapshot"
          description: 'Run "agent snapshot save" to take a snapshot now, or to see why snapshots fail.'
      - alert: MusterCopyOverdue # Warnings: backup/copy
        expr: max by (cluster) (muster_copy_lag_seconds > muster_copy_lag_limit_seconds)
        for: 15m
        labels: {severity: warning, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: the changes of the last {{ $value | humanizeDuration }} are not in any external copy"
          description: 'Check the storage that backup.to points to, or the timer that runs "agent snapshot export".'
      - alert: MusterRolloutHalted # Warnings: rollout/halted|rollout/confirm
        expr: >
          max by (cluster) (muster_rollout_state{state="halted"}) == 1
          or max by (cluster) (muster_rollout_lock_held_seconds) > 1800
        for: 2m
        labels: {severity: warning, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: a rollout is halted, or one board has held the rollout lock for half an hour"
          description: 'Run "agent rollout" to see which board is affected and what to do.'
      # By failures, not by state: the state is "running" while boards go back, or take another change.
      - alert: MusterRolloutFailed # Warnings: rollout/failed
        expr: max by (cluster) (muster_rollout_failures) > 0
        for: 2m
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }}: a rollout failed on one board, and will not continue to the others"
          description: 'Run "agent doctor" to see why. Roll out a corrected change, or clear the failure with "agent rollout resume".'
      - alert: MusterVersionsDiffer
        expr: >
          count by (cluster) (count by (cluster, version) (
            muster_board_info unless on (cluster, board) muster_left == 1
          )) > 1
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.cluster }} runs {{ $value }} versions of the agent"
          description: "Install the newest package on all boards."
      - alert: MusterDatabaseFills
        expr: max by (cluster) (etcd_mvcc_db_total_size_in_use_in_bytes / etcd_server_quota_backend_bytes) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the database has reached {{ $value | humanizePercentage }} of its quota"
          description: 'All writes fail once the quota is reached. Delete keys with "agent delete PREFIX", or raise etcd.quota. "agent status" shows how large a quota fits.'
