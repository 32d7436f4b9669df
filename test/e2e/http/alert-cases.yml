# Each rule is silent while its series are healthy, and fires once they turn bad at 30m.
rule_files:
  - ../../../monitoring/prometheus-alerts.yml
tests:
  - input_series:
      - series: 'up{job="blanket", instance="rabbit:8773"}'
        values: 1x29 0x90
      - series: 'blanket_slots{job="blanket", instance="rabbit:8773"}'
        values: 4x29
      - series: 'up{job="other", instance="db:9100"}'
        values: 0x120
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketNodeDown, eval_time: 29m }
      - alertname: BlanketNodeDown
        eval_time: 36m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "blanket", instance: "rabbit:8773" }
            exp_annotations:
              summary: "Prometheus cannot scrape rabbit:8773."
              description: "Check that the node runs, and that the access token is valid."

  # Three machines are off for two days. Only otter, which has given up the setting, is missed.
  - input_series:
      - series: 'blanket_slots{job="blanket", instance="rabbit:8773"}'
        values: 4x600
      - series: 'up{job="blanket", instance="desk:8773"}'
        values: 1x5 0x594
      - series: 'blanket_node_sleeps{job="blanket", instance="desk:8773"}'
        values: 0 1x4 stale
      - series: 'up{job="blanket", instance="attic:8773", sleeps="true"}'
        values: 0x600
      - series: 'up{job="blanket", instance="otter:8773"}'
        values: 1x5 0x594
      - series: 'blanket_node_sleeps{job="blanket", instance="otter:8773"}'
        values: 1x4 0 stale
    interval: 5m
    alert_rule_test:
      - alertname: BlanketNodeDown
        eval_time: 48h
        exp_alerts:
          - exp_labels: { severity: "critical", job: "blanket", instance: "otter:8773" }
            exp_annotations:
              summary: "Prometheus cannot scrape otter:8773."
              description: "Check that the node runs, and that the access token is valid."

  - input_series:
      - series: 'blanket_nodes_unreachable{job="blanket", instance="rabbit:8773"}'
        values: 0x29 1x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketNodeUnreachable, eval_time: 29m }
      - alertname: BlanketNodeUnreachable
        eval_time: 36m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket" }
            exp_annotations:
              summary: "Some nodes cannot reach each other."
              description: "Run `blanket ls nodes`. Start the missing node, or remove it."

  - input_series:
      - series: 'blanket_tasks_held{job="blanket", instance="rabbit:8773"}'
        values: 0x29 2x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketTasksHeld, eval_time: 29m }
      - alertname: BlanketTasksHeld
        eval_time: 41m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "blanket" }
            exp_annotations:
              summary: "Tasks are HELD."
              description: "Run `blanket ps` to find them, and `blanket why ID` for the next step."

  - input_series:
      - series: 'blanket_tasks_unrunnable{job="blanket", instance="rabbit:8773"}'
        values: 0x29 7x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketTasksCannotRun, eval_time: 29m }
      - alertname: BlanketTasksCannotRun
        eval_time: 46m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket" }
            exp_annotations:
              summary: "No live node can run some waiting tasks."
              description: "Run `blanket why ID` to see which tag or task type is missing."

  - input_series:
      - series: 'blanket_tasks_queued{job="blanket", instance="rabbit:8773"}'
        values: 500x29 510+10x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketQueueGrowing, eval_time: 29m }
      - alertname: BlanketQueueGrowing
        eval_time: 91m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket" }
            exp_annotations:
              summary: "The queue has grown for an hour."
              description: "Add slots or nodes, or submit fewer tasks."

  - input_series:
      - series: 'blanket_tasks_ended_total{job="blanket", instance="rabbit:8773", state="SUCCESS"}'
        values: 0+10x120
      - series: 'blanket_tasks_ended_total{job="blanket", instance="rabbit:8773", state="ERROR"}'
        values: 0+1x29 40+10x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketTasksFailing, eval_time: 29m }
      - alertname: BlanketTasksFailing
        eval_time: 50m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket" }
            exp_annotations:
              summary: "More than a quarter of the tasks fail."
              description: "Run `blanket ps` to see the reasons."

  - input_series:
      - series: 'blanket_store_failures_total{job="blanket", instance="rabbit:8773"}'
        values: 0x29 1x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketStoreFailing, eval_time: 29m }
      - alertname: BlanketStoreFailing
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "blanket", instance: "rabbit:8773" }
            exp_annotations:
              summary: "rabbit:8773 could not write to its store."
              description: "Its disk may be full. Run `blanket doctor` there."

  - input_series:
      - series: 'blanket_records_damaged_total{job="blanket", instance="rabbit:8773"}'
        values: 0x29 1x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketRecordsDamaged, eval_time: 29m }
      - alertname: BlanketRecordsDamaged
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "blanket", instance: "rabbit:8773" }
            exp_annotations:
              summary: "rabbit:8773 has found damaged or conflicting records."
              description: "Read the node's log, and run `blanket doctor` there."

  - input_series:
      - series: 'blanket_records_quarantined_total{job="blanket", instance="rabbit:8773"}'
        values: 0x29 1x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketNodeOutdated, eval_time: 29m }
      - alertname: BlanketNodeOutdated
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket", instance: "rabbit:8773" }
            exp_annotations:
              summary: "rabbit:8773 cannot process some tasks from other nodes."
              description: "Upgrade the node."

  - input_series:
      - series: 'blanket_peer_lag_seconds{job="blanket", instance="rabbit:8773", node="otter"}'
        values: 0x29 90x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketPeerOutOfSync, eval_time: 29m }
      - alertname: BlanketPeerOutOfSync
        eval_time: 36m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket", node: "otter" }
            exp_annotations:
              summary: "otter is out of sync with another node."
              description: "Run `blanket ls nodes`, and read the logs of both nodes."

  - input_series:
      - series: 'blanket_peer_clock_offset_seconds{job="blanket", instance="rabbit:8773", node="otter"}'
        values: 0x29 -5x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketClockSkew, eval_time: 29m }
      - alertname: BlanketClockSkew
        eval_time: 41m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket", node: "otter" }
            exp_annotations:
              summary: "The clock of otter differs from another node's."
              description: "Synchronize the clocks, for example with NTP."

  - input_series:
      - series: 'blanket_schedule_stuck{job="blanket", instance="rabbit:8773", schedule="backup"}'
        values: 0x29 1x90
      - series: 'blanket_schedule_stuck{job="blanket", instance="otter:8773", schedule="report"}'
        values: 1x120
      - series: 'blanket_peer_clock_offset_seconds{job="blanket", instance="otter:8773", node="rabbit"}'
        values: -3600x120
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketScheduleStuck, eval_time: 29m }
      - alertname: BlanketScheduleStuck
        eval_time: 36m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket", schedule: "backup" }
            exp_annotations:
              summary: "The ticks of the schedule backup do not start."
              description: "Run `blanket why backup`."

  - input_series:
      - series: 'blanket_loop_delay_seconds{job="blanket", instance="rabbit:8773"}'
        values: 0x29 1x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketNodeOverloaded, eval_time: 29m }
      - alertname: BlanketNodeOverloaded
        eval_time: 41m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket", instance: "rabbit:8773" }
            exp_annotations:
              summary: "rabbit:8773 responds slowly."
              description: "Give it fewer slots, or more CPU."

  - input_series:
      - series: 'blanket_hook_deliveries_total{job="blanket", instance="rabbit:8773", hook="push", outcome="failed"}'
        values: _x30 1x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketDeliveriesFailed, eval_time: 29m }
      - alertname: BlanketDeliveriesFailed
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket", hook: "push" }
            exp_annotations:
              summary: "A delivery to the hook push started no task."
              description: "See `blanket ls hooks`, fix the cause, and deliver it again."

  - input_series:
      - series: 'blanket_notifications_total{job="blanket", instance="rabbit:8773", channel="ops", result="failed"}'
        values: _x30 1x90
    interval: 1m
    alert_rule_test:
      - { alertname: BlanketNotificationsLost, eval_time: 29m }
      - alertname: BlanketNotificationsLost
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "blanket", channel: "ops" }
            exp_annotations:
              summary: "Messages to ops were given up."
              description: "Read the node's log, and check the channel's address."
