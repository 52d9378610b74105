# A collector for sql_exporter (github.com/burningalchemist/sql_exporter): name this file under
# collector_files, and paxos_ext under the target's collectors.
# Set the search path of its connection to the schema of the extension.
# postgres_exporter.yml has the same metrics for postgres_exporter.
collector_name: paxos_ext

queries:
  # What a node is at, and what it has counted since its server started.
  - query_name: paxos
    query: |
      SELECT h.can_write::int AS can_write, h.can_read::int AS can_read,
        (current_setting('paxos.witness') = 'on')::int AS witness,
        coalesce(extract(epoch FROM h.behind)::float8, 'NaN') AS behind_seconds,
        coalesce(s.ready, false)::int AS leads, coalesce(s.lag_slots, 0) AS lag_slots, coalesce(s.log_bytes, 0) AS log_bytes,
        t.proposals AS proposals_total, t.decisions AS decisions_total,
        t.writes AS writes_total, t.not_sent AS not_sent_total, t.unknown_outcomes AS unknown_outcomes_total,
        t.command_errors AS command_errors_total, t.conditions_not_met AS conditions_not_met_total,
        t.conflicts AS conflicts_total, t.repeated AS repeated_total,
        t.elections_started AS elections_total, t.partitions AS partitions_total, t.connections_lost AS connections_lost_total,
        t.apply_retries AS apply_retries_total
      FROM paxos_health() h, paxos.status s, paxos.stats t
  # The members as each node sees them.
  - query_name: paxos_member
    query: |
      SELECT name AS member, connected::int AS connected, coalesce(applied, 0) AS applied_slot FROM paxos.members
  # What is wrong: a series for each alarm that stands.
  - query_name: paxos_alarm
    query: |
      SELECT alarm, count(*) AS raised FROM paxos.alarms GROUP BY alarm
  # Sessions that wait.
  - query_name: paxos_waiting
    query: |
      SELECT waits_for, count(*) AS sessions FROM paxos.activity GROUP BY waits_for
  # Times, as a histogram.  Steps: write, decide, accept, flush, apply.
  - query_name: paxos_step_seconds
    query: |
      SELECT step, CASE WHEN le = 'Infinity' THEN '+Inf' ELSE le::text END AS le, count AS bucket FROM paxos.latencies
  # The same, added up.
  - query_name: paxos_step
    query: |
      SELECT step, count AS seconds_count, sum AS seconds_sum FROM paxos.latencies WHERE le = 'Infinity'

metrics:
  - {metric_name: paxos_can_write, type: gauge, help: "1 if the node is ready for writes", values: [can_write], query_ref: paxos}
  - {metric_name: paxos_can_read, type: gauge, help: "1 if the node is ready for reads", values: [can_read], query_ref: paxos}
  - {metric_name: paxos_witness, type: gauge, help: "1 on a witness, which is never ready for either", values: [witness], query_ref: paxos}
  - {metric_name: paxos_behind_seconds, type: gauge, help: "Age of the state that plain reads show here; NaN if it is not known", values: [behind_seconds], query_ref: paxos}
  - {metric_name: paxos_leads, type: gauge, help: "1 on the leader", values: [leads], query_ref: paxos}
  - {metric_name: paxos_lag_slots, type: gauge, help: "Slots known to be decided and not applied yet", values: [lag_slots], query_ref: paxos}
  - {metric_name: paxos_log_bytes, type: gauge, help: "Size of the log on disk", values: [log_bytes], query_ref: paxos}
  - {metric_name: paxos_proposals_total, type: counter, help: "Slots proposed, as leader", values: [proposals_total], query_ref: paxos}
  - {metric_name: paxos_decisions_total, type: counter, help: "Slots decided, as leader", values: [decisions_total], query_ref: paxos}
  - {metric_name: paxos_writes_total, type: counter, help: "Calls that got an outcome", values: [writes_total], query_ref: paxos}
  - {metric_name: paxos_not_sent_total, type: counter, help: "Calls that gave up before their command was sent", values: [not_sent_total], query_ref: paxos}
  - {metric_name: paxos_unknown_outcomes_total, type: counter, help: "Calls that ended without knowing the outcome", values: [unknown_outcomes_total], query_ref: paxos}
  - {metric_name: paxos_command_errors_total, type: counter, help: "Commands that failed at their slot", values: [command_errors_total], query_ref: paxos}
  - {metric_name: paxos_conditions_not_met_total, type: counter, help: "Commands whose condition did not hold", values: [conditions_not_met_total], query_ref: paxos}
  - {metric_name: paxos_conflicts_total, type: counter, help: "Attempts of transactions that lost against another change", values: [conflicts_total], query_ref: paxos}
  - {metric_name: paxos_repeated_total, type: counter, help: "Statements that the server carried out again for that reason", values: [repeated_total], query_ref: paxos}
  - {metric_name: paxos_elections_total, type: counter, help: "Elections in which the node stood", values: [elections_total], query_ref: paxos}
  - {metric_name: paxos_partitions_total, type: counter, help: "Times that the node lost its connections to a majority", values: [partitions_total], query_ref: paxos}
  - {metric_name: paxos_connections_lost_total, type: counter, help: "Connections to members that ended", values: [connections_lost_total], query_ref: paxos}
  - {metric_name: paxos_apply_retries_total, type: counter, help: "Slots tried again after an error of the node", values: [apply_retries_total], query_ref: paxos}
  - {metric_name: paxos_member_connected, type: gauge, help: "1 if the node has a connection to the member", key_labels: [member], values: [connected], query_ref: paxos_member}
  - {metric_name: paxos_member_applied_slot, type: gauge, help: "Last slot that the member is known to have applied", key_labels: [member], values: [applied_slot], query_ref: paxos_member}
  - {metric_name: paxos_alarm_raised, type: gauge, help: "Alarms of that name that stand", key_labels: [alarm], values: [raised], query_ref: paxos_alarm}
  - {metric_name: paxos_waiting_sessions, type: gauge, help: "Sessions that wait for it", key_labels: [waits_for], values: [sessions], query_ref: paxos_waiting}
  - {metric_name: paxos_step_seconds_bucket, type: counter, help: "How many took at most so long", key_labels: [step, le], values: [bucket], query_ref: paxos_step_seconds}
  - {metric_name: paxos_step_seconds_count, type: counter, help: "How many there were", key_labels: [step], values: [seconds_count], query_ref: paxos_step}
  - {metric_name: paxos_step_seconds_sum, type: counter, help: "How long they took together", key_labels: [step], values: [seconds_sum], query_ref: paxos_step}
