# Prometheus alert rules for Blanket. They expect one scrape job for each cluster.
# See docs/monitoring.md.
groups:
  - name: blanket
    rules:
      # The second part selects the jobs that scrape Blanket, whatever their names.
      # A machine that sleeps is known by its last scrape, or by a label on its target.
      - alert: BlanketNodeDown
        expr: |
          up{sleeps!="true"} == 0
          and on (job) max by (job) (max_over_time(blanket_slots[1d]))
          unless on (job, instance) last_over_time(blanket_node_sleeps[15d]) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: "Check that the node runs, and that the access token is valid."

      - alert: BlanketNodeUnreachable
        expr: max by (job) (blanket_nodes_unreachable) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Some nodes cannot reach each other."
          description: "Run `blanket ls nodes`. Start the missing node, or remove it."

      - alert: BlanketTasksHeld
        expr: max by (job) (blanket_tasks_held) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "Tasks are HELD."
          description: "Run `blanket ps` to find them, and `blanket why ID` for the next step."

      - alert: BlanketTasksCannotRun
        expr: max by (job) (blanket_tasks_unrunnable) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "No live node can run some waiting tasks."
          description: "Run `blanket why ID` to see which tag or task type is missing."

      - alert: BlanketQueueGrowing
        expr: |
          max by (job) (blanket_tasks_queued) > 100
          and max by (job) (deriv(blanket_tasks_queued[10m])) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The queue has grown for an hour."
          description: "Add slots or nodes, or submit fewer tasks."

      - alert: BlanketTasksFailing
        expr: |
          sum by (job) (increase(blanket_tasks_ended_total{state=~"ERROR|TIMEDOUT|LOST"}[15m])) >= 5
          and
          sum by (job) (increase(blanket_tasks_ended_total{state=~"ERROR|TIMEDOUT|LOST"}[15m]))
            > 0.25 * sum by (job) (increase(blanket_tasks_ended_total[15m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "More than a quarter of the tasks fail."
          description: "Run `blanket ps` to see the reasons."

      - alert: BlanketStoreFailing
        expr: increase(blanket_store_failures_total[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} could not write to its store."
          description: "Its disk may be full. Run `blanket doctor` there."

      - alert: BlanketRecordsDamaged
        expr: blanket_records_damaged_total > 0 or blanket_records_conflicting_total > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has found damaged or conflicting records."
          description: "Read the node's log, and run `blanket doctor` there."

      - alert: BlanketNodeOutdated
        expr: blanket_records_quarantined_total > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot process some tasks from other nodes."
          description: "Upgrade the node."

      - alert: BlanketPeerOutOfSync
        expr: max by (job, node) (blanket_peer_lag_seconds) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is out of sync with another node."
          description: "Run `blanket ls nodes`, and read the logs of both nodes."

      - alert: BlanketClockSkew
        expr: max by (job, node) (abs(blanket_peer_clock_offset_seconds)) > 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.node }} differs from another node's."
          description: "Synchronize the clocks, for example with NTP."

      # To a node whose clock is ahead of all others, every tick looks late. That is BlanketClockSkew.
      - alert: BlanketScheduleStuck
        expr: |
          max by (job, schedule) (
            blanket_schedule_stuck
            unless on (job, instance) max by (job, instance) (blanket_peer_clock_offset_seconds) < -30
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The ticks of the schedule {{ $labels.schedule }} do not start."
          description: "Run `blanket why {{ $labels.schedule }}`."

      - alert: BlanketNodeOverloaded
        expr: blanket_loop_delay_seconds > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} responds slowly."
          description: "Give it fewer slots, or more CPU."

      # These series appear with the first failure, which increase() alone would miss.
      - alert: BlanketDeliveriesFailed
        expr: |
          sum by (job, hook) (
            increase(blanket_hook_deliveries_total{outcome="failed"}[1h]) > 0
            or (blanket_hook_deliveries_total{outcome="failed"} unless blanket_hook_deliveries_total offset 1h)
          )
        labels:
          severity: warning
        annotations:
          summary: "A delivery to the hook {{ $labels.hook }} started no task."
          description: "See `blanket ls hooks`, fix the cause, and deliver it again."

      - alert: BlanketNotificationsLost
        expr: |
          sum by (job, channel) (
            increase(blanket_notifications_total{result="failed"}[1h]) > 0
            or (blanket_notifications_total{result="failed"} unless blanket_notifications_total offset 1h)
          )
        labels:
          severity: warning
        annotations:
          summary: "Messages to {{ $labels.channel }} were given up."
          description: "Read the node's log, and check the channel's address."
