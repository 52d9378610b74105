# Alert rules for Prometheus, on the metrics of postgres_exporter.yml.  Name this file under rule_files.
# Rules look at all nodes with one label "job" as one cluster.
groups:
  - name: paxos_ext
    rules:
      - alert: PaxosAlarm
        expr: paxos_alarm_raised{alarm!~"member unreachable|member unfit|no failure tolerated|login failed|draining|certificate expires|setting not adopted"} > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has the alarm "{{ $labels.alarm }}"'
          description: "SELECT * FROM paxos.alarms says there what was found and what to do."
      - alert: PaxosMemberUnreachable
        expr: paxos_alarm_raised{alarm="member unreachable"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a member"
          description: "SELECT * FROM paxos.cluster on that node shows which member, and why."
      - alert: PaxosMemberUnfit
        expr: max by (job) (paxos_alarm_raised{alarm="member unfit"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A member of {{ $labels.job }} is unfit, and takes no writes"
          description: "SELECT * FROM paxos.alarms on another member shows which one, and why."
      - alert: PaxosNoFailureTolerated
        expr: max by (job) (paxos_alarm_raised{alarm="no failure tolerated"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} tolerates no further failure"
          description: "Do not stop another voter. Bring back or replace those that paxos.cluster shows as unreachable or quarantined."
      - alert: PaxosLoginFailed
        expr: paxos_alarm_raised{alarm="login failed"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot log in to a member"
          description: "last_error in paxos.members on that node shows the cause, such as a wrong password or an expired certificate."
      - alert: PaxosCertificateExpires
        expr: paxos_alarm_raised{alarm="certificate expires"} > 0
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 30 days, or has expired"
          description: "Run paxosctl renew there, or replace the file that paxos.alarms names. After that date, the node cannot return from a restart."
      - alert: PaxosSettingNotAdopted
        expr: paxos_alarm_raised{alarm="setting not adopted"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects a setting of the cluster"
          description: "paxosctl config show says which one, and why."
      - alert: PaxosNoWrites
        expr: max by (job) (paxos_can_write) == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} takes writes"
          description: "A majority of the voters must run and reach each other. SELECT * FROM paxos.members shows whom a node reaches, SELECT why FROM paxos_health() what it lacks."
      - alert: PaxosNodeNotReady
        expr: paxos_can_write == 0 unless on (job, instance) paxos_witness == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes no writes"
          description: "SELECT why FROM paxos_health() says there why."
      - alert: PaxosMemberAway
        expr: max by (job, member) (paxos_member_connected) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "No node of {{ $labels.job }} reaches {{ $labels.member }}"
          description: "Start its server, or fix the network. last_error in paxos.members says why connections fail."
      - alert: PaxosBehind
        expr: paxos_behind_seconds > 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is {{ $value | humanizeDuration }} behind'
          description: "It catches up, or applies its log too slowly: look at its disk, and at sessions that hold locks on consensus tables."
      - alert: PaxosElections
        expr: sum by (job) (increase(paxos_elections_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} elects again and again"
          description: "The network or a disk stalls for longer than paxos.election_timeout, or servers restart."
      - alert: PaxosSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(paxos_step_seconds_bucket{step="flush"}[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow"
          description: "One flush in a hundred takes longer than 0.1 s. Each write waits for a majority of the disks."
      - alert: PaxosUnknownOutcomes
        expr: increase(paxos_unknown_outcomes_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} do not know what became of their writes"
          description: "They have got 40003: connections were lost, or writes took longer than paxos.statement_timeout."
      - alert: PaxosLogLarge
        expr: paxos_log_bytes > 2e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The log of {{ $labels.instance }} takes {{ $value | humanize1024 }}B'
          description: "A member that can be reached does not apply its log, or a transaction is huge or hours old."
