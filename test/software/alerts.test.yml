# What promtool says of monitoring/alerts.yml: each alert, just before and just after it has to come.
# usage: promtool test rules alerts.test.yml
rule_files: [../../monitoring/alerts.yml]
evaluation_interval: 10s
tests:
  - name: alarms, and a cluster that cannot write
    interval: 10s
    input_series:
      - {series: 'paxos_alarm_raised{job="c", instance="db1", alarm="stuck"}', values: '_x6 1x6 _x6'}
      - {series: 'paxos_can_write{job="c", instance="db1"}', values: '1x6 0x30'}
      - {series: 'paxos_can_write{job="c", instance="db2"}', values: '1x12 0x30'}
      - {series: 'paxos_can_write{job="other", instance="db9"}', values: '1x60'}
      - {series: 'paxos_can_write{job="other", instance="third"}', values: '0x60'}
      - {series: 'paxos_witness{job="other", instance="third"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 50s, alertname: PaxosAlarm, exp_alerts: []}
      - eval_time: 80s
        alertname: PaxosAlarm
        exp_alerts:
          - exp_labels: {severity: critical, job: c, instance: db1, alarm: stuck}
            exp_annotations:
              summary: 'db1 has the alarm "stuck"'
              description: "SELECT * FROM paxos.alarms says there what was found and what to do."
      - {eval_time: 130s, alertname: PaxosNoWrites, exp_alerts: []}
      - eval_time: 140s
        alertname: PaxosNoWrites
        exp_alerts:
          - exp_labels: {severity: critical, job: c}
            exp_annotations:
              summary: "No node of c takes writes"
              description: "A majority of the voters must run and reach each other. SELECT * FROM paxos.members shows whom a node reaches, SELECT why FROM paxos_health() what it lacks."
      - {eval_time: 120s, alertname: PaxosNodeNotReady, exp_alerts: []}
      - eval_time: 130s
        alertname: PaxosNodeNotReady
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db1}
            exp_annotations: {summary: "db1 takes no writes", description: "SELECT why FROM paxos_health() says there why."}
  - name: alarms that can wait until the morning
    interval: 10s
    input_series:
      - {series: 'paxos_alarm_raised{job="c", instance="db1", alarm="certificate expires"}', values: '_x6 1x6'}
      - {series: 'paxos_alarm_raised{job="c", instance="db2", alarm="setting not adopted"}', values: '_x6 1x6'}
    alert_rule_test:
      - {eval_time: 50s, alertname: PaxosCertificateExpires, exp_alerts: []}
      - {eval_time: 80s, alertname: PaxosAlarm, exp_alerts: []}
      - eval_time: 80s
        alertname: PaxosCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db1, alarm: certificate expires}
            exp_annotations:
              summary: "A certificate of db1 expires within 30 days, or has expired"
              description: "Run paxosctl renew there, or replace the file that paxos.alarms names. After that date, the node cannot return from a restart."
      - eval_time: 80s
        alertname: PaxosSettingNotAdopted
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db2, alarm: setting not adopted}
            exp_annotations: {summary: "db2 rejects a setting of the cluster", description: "paxosctl config show says which one, and why."}
  - name: a member that nobody reaches, and one that a single node does not reach
    interval: 10s
    input_series:
      - {series: 'paxos_member_connected{job="c", instance="db1", member="node3"}', values: '0x30'}
      - {series: 'paxos_member_connected{job="c", instance="db2", member="node3"}', values: '1x6 0x30'}
      - {series: 'paxos_member_connected{job="c", instance="db1", member="node2"}', values: '0x30'}
      - {series: 'paxos_member_connected{job="c", instance="db2", member="node2"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 120s, alertname: PaxosMemberAway, exp_alerts: []}
      - eval_time: 130s
        alertname: PaxosMemberAway
        exp_alerts:
          - exp_labels: {severity: warning, job: c, member: node3}
            exp_annotations:
              summary: "No node of c reaches node3"
              description: "Start its server, or fix the network. last_error in paxos.members says why connections fail."
  - name: alarms about other members have alerts of their own, which wait for a restart to end
    interval: 10s
    input_series:
      - {series: 'paxos_alarm_raised{job="c", instance="db1", alarm="member unreachable"}', values: '1x40'}
      - {series: 'paxos_alarm_raised{job="c", instance="db1", alarm="no failure tolerated"}', values: '1x40'}
      - {series: 'paxos_alarm_raised{job="c", instance="db2", alarm="no failure tolerated"}', values: '1x40'}
      - {series: 'paxos_alarm_raised{job="c", instance="db2", alarm="login failed"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 5m, alertname: PaxosAlarm, exp_alerts: []}
      - {eval_time: 50s, alertname: PaxosMemberUnreachable, exp_alerts: []}
      - {eval_time: 50s, alertname: PaxosLoginFailed, exp_alerts: []}
      - {eval_time: 290s, alertname: PaxosNoFailureTolerated, exp_alerts: []}
      - eval_time: 1m
        alertname: PaxosMemberUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db1, alarm: member unreachable}
            exp_annotations:
              summary: "db1 cannot reach a member"
              description: "SELECT * FROM paxos.cluster on that node shows which member, and why."
      - eval_time: 1m
        alertname: PaxosLoginFailed
        exp_alerts:
          - exp_labels: {severity: critical, job: c, instance: db2, alarm: login failed}
            exp_annotations:
              summary: "db2 cannot log in to a member"
              description: "last_error in paxos.members on that node shows the cause, such as a wrong password or an expired certificate."
      - eval_time: 5m
        alertname: PaxosNoFailureTolerated
        exp_alerts:
          - exp_labels: {severity: critical, job: c}
            exp_annotations:
              summary: "c tolerates no further failure"
              description: "Do not stop another voter. Bring back or replace those that paxos.cluster shows as unreachable or quarantined."
  - name: late, slow, large, and without a steady leader
    interval: 10s
    input_series:
      - {series: 'paxos_behind_seconds{job="c", instance="db1"}', values: '0+10x60'}
      - {series: 'paxos_log_bytes{job="c", instance="db1"}', values: '3000000000x90'}
      - {series: 'paxos_elections_total{job="c", instance="db1"}', values: '0+1x60'}
      - {series: 'paxos_elections_total{job="calm", instance="db1"}', values: '0x10 1x10 2x10 3x30'}
      - {series: 'paxos_unknown_outcomes_total{job="c", instance="db1"}', values: '0x6 1x60'}
      - {series: 'paxos_step_seconds_bucket{job="c", instance="db1", step="flush", le="0.065536"}', values: '0+90x90'}
      - {series: 'paxos_step_seconds_bucket{job="c", instance="db1", step="flush", le="0.262144"}', values: '0+100x90'}
      - {series: 'paxos_step_seconds_bucket{job="c", instance="db1", step="flush", le="+Inf"}', values: '0+100x90'}
    alert_rule_test:
      - {eval_time: 90s, alertname: PaxosBehind, exp_alerts: []}
      - eval_time: 100s
        alertname: PaxosBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db1}
            exp_annotations:
              summary: "db1 is 1m 40s behind"
              description: "It catches up, or applies its log too slowly: look at its disk, and at sessions that hold locks on consensus tables."
      - eval_time: 10m
        alertname: PaxosLogLarge
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db1}
            exp_annotations:
              summary: "The log of db1 takes 2.794GiB"
              description: "A member that can be reached does not apply its log, or a transaction is huge or hours old."
      - eval_time: 5m
        alertname: PaxosElections
        exp_alerts:
          - exp_labels: {severity: warning, job: c}
            exp_annotations:
              summary: "c elects again and again"
              description: "The network or a disk stalls for longer than paxos.election_timeout, or servers restart."
      - {eval_time: 60s, alertname: PaxosUnknownOutcomes, exp_alerts: []}
      - eval_time: 80s
        alertname: PaxosUnknownOutcomes
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db1}
            exp_annotations:
              summary: "Clients of db1 do not know what became of their writes"
              description: "They have got 40003: connections were lost, or writes took longer than paxos.statement_timeout."
      - {eval_time: 4m, alertname: PaxosSlowDisk, exp_alerts: []}
      - eval_time: 6m
        alertname: PaxosSlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, job: c, instance: db1}
            exp_annotations:
              summary: "The disk of db1 is slow"
              description: "One flush in a hundred takes longer than 0.1 s. Each write waits for a majority of the disks."
