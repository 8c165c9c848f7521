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
          summary: "{{ $labels.cluster }}: nothing can be read or written"
          description: '"agent status" on any board names the voters that have to come back.'
      - alert: MusterNoMargin
        expr: >
          min by (cluster) (muster_failures_left) == 0
          and on (cluster) max by (cluster) (muster_voters_wanted) > 1
          and on (cluster) max by (cluster) (muster_quorum) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: writes stop when one more voter fails"
          description: '"agent status" says which voter is down, and whether a standby gets its seat.'
      - alert: MusterBoardGone
        expr: max by (cluster) (muster_boards{standing="gone"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $value }} of the boards have been gone for an hour"
          description: '"agent status" names them. Check their power, network and card, or run "agent forget".'
      - alert: MusterBoardHolds
        expr: muster_holding == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.board }} waits for a person, or for another board"
          description: '"agent explain" on {{ $labels.board }} says for what.'
      - alert: MusterSeatEmpty
        expr: max by (cluster) (muster_voters) < on (cluster) max by (cluster) (muster_voters_wanted)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has {{ $value }} voters, fewer than its profile asks for"
          description: "There is no standby that could take the free seat: add a board."
      - alert: MusterWarning
        # Boards that run 0.2.0 or older give no grade.
        expr: >
          (muster_warning_grade or ignoring (grade) muster_warning) == 1
          unless ignoring (grade) muster_warning{warning=~"flapping|power|application/down|application/failing|memory/.+|backup/snapshot|backup/copy|rollout/halted|rollout/confirm|rollout/failed"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.board }} warns: {{ $labels.warning }}"
          description: '"agent status" on {{ $labels.board }} says what it is about, and what helps.'
      - alert: MusterBoardFlaps # Warnings: flapping
        expr: max by (cluster) (muster_warning{warning="flapping"}) == 1
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }}: a board keeps dropping out"
          description: '"agent status" names it. Check its power supply and network cable.'
      # By the warning: most dips fall between two scrapes.
      - alert: MusterUnderVoltage # Warnings: power
        expr: muster_warning{warning="power"} == 1
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.board }} has had under-voltage within the last day"
          description: 'Use a stronger power supply or a shorter power cable. This warning ends a day after the last dip.'
      # Every board has these warnings, so each is raised once for the fleet.
      - alert: MusterApplicationDown # Warnings: application/down
        expr: max by (cluster) (muster_warning{warning="application/down"}) == 1
        for: 1m
        labels: {severity: critical, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: a URL of rollout.checks answers on no board"
          description: 'Read the application''s log on a board, and start it again. Muster restarts no application.'
      - alert: MusterApplicationFailing # Warnings: application/failing
        expr: max by (cluster) (muster_warning{warning="application/failing"}) == 1
        for: 2m
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }}: a URL of rollout.checks has stopped answering on a board"
          description: 'Read the application''s log there, and start it again. If it is to stay off there, take the URL out of "rollout.checks" with "agent profile apply FILE", and then add it again.'
      - alert: MusterNearCapacity # Warnings: memory/.+
        expr: max by (cluster, warning) (muster_warning{warning=~"memory/.+"}) == 1
        for: 5m
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }} may outgrow the memory of a voter: {{ $labels.warning }}"
          description: '"agent doctor" names the board, and says what helps.'
      # By lag, not by age: an idle cluster takes no snapshots, and its old one lacks nothing.
      - alert: MusterSnapshotOverdue # Warnings: backup/snapshot
        expr: max by (cluster) (muster_snapshot_lag_seconds > muster_snapshot_lag_limit_seconds)
        for: 15m
        labels: {severity: warning, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: the changes of the last {{ $value | humanizeDuration }} are in no verified snapshot"
          description: '"agent snapshot save" takes one, or says why it cannot.'
      - alert: MusterCopyOverdue # Warnings: backup/copy
        expr: max by (cluster) (muster_copy_lag_seconds > muster_copy_lag_limit_seconds)
        for: 15m
        labels: {severity: warning, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: the changes of the last {{ $value | humanizeDuration }} are in no copy off the boards"
          description: 'Check the medium at backup.to, or the timer that runs "agent snapshot export".'
      - alert: MusterRolloutHalted # Warnings: rollout/halted|rollout/confirm
        expr: >
          max by (cluster) (muster_rollout_state{state="halted"}) == 1
          or max by (cluster) (muster_rollout_lock_held_seconds) > 1800
        for: 2m
        labels: {severity: warning, grade: broken}
        annotations:
          summary: "{{ $labels.cluster }}: a rollout is halted, or one board has held its lock for half an hour"
          description: '"agent rollout" on any board names that board, and says what helps.'
      # By failures, not by state: the state is "running" while boards go back, or take another change.
      - alert: MusterRolloutFailed # Warnings: rollout/failed
        expr: max by (cluster) (muster_rollout_failures) > 0
        for: 2m
        labels: {severity: warning, grade: weak}
        annotations:
          summary: "{{ $labels.cluster }}: a change failed on a board, and no other board takes it"
          description: '"agent doctor" says why. Order a corrected change, or clear this with "agent rollout resume".'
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
          description: 'At the quota all writes fail. Run "agent delete PREFIX"; "agent status" says how large a quota fits.'
