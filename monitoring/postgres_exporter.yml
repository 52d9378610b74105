# Queries for postgres_exporter: prometheus-postgres-exporter --extend.query-path=postgres_exporter.yml
# It connects to the database of the cluster (paxos.database), as a member of pg_monitor.
# Set its search path to the schema of the extension.
# sql_exporter.collector.yml has the same metrics for sql_exporter.

# What a node is at, and what it has counted since its server started.
paxos:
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
  metrics:
    - can_write: {usage: GAUGE, description: "1 if the node is ready for writes"}
    - can_read: {usage: GAUGE, description: "1 if the node is ready for reads"}
    - witness: {usage: GAUGE, description: "1 on a witness, which is never ready for either"}
    - behind_seconds: {usage: GAUGE, description: "Age of the state that plain reads show here; NaN if it is not known"}
    - leads: {usage: GAUGE, description: "1 on the leader"}
    - lag_slots: {usage: GAUGE, description: "Slots known to be decided and not applied yet"}
    - log_bytes: {usage: GAUGE, description: "Size of the log on disk"}
    - proposals_total: {usage: COUNTER, description: "Slots proposed, as leader"}
    - decisions_total: {usage: COUNTER, description: "Slots decided, as leader"}
    - writes_total: {usage: COUNTER, description: "Calls that got an outcome"}
    - not_sent_total: {usage: COUNTER, description: "Calls that gave up before their command was sent"}
    - unknown_outcomes_total: {usage: COUNTER, description: "Calls that ended without knowing the outcome"}
    - command_errors_total: {usage: COUNTER, description: "Commands that failed at their slot"}
    - conditions_not_met_total: {usage: COUNTER, description: "Commands whose condition did not hold"}
    - conflicts_total: {usage: COUNTER, description: "Attempts of transactions that lost against another change"}
    - repeated_total: {usage: COUNTER, description: "Statements that the server carried out again for that reason"}
    - elections_total: {usage: COUNTER, description: "Elections in which the node stood"}
    - partitions_total: {usage: COUNTER, description: "Times that the node lost its connections to a majority"}
    - connections_lost_total: {usage: COUNTER, description: "Connections to members that ended"}
    - apply_retries_total: {usage: COUNTER, description: "Slots tried again after an error of the node"}

# The members as each node sees them.
paxos_member:
  query: |
    SELECT name AS member, connected::int AS connected, coalesce(applied, 0) AS applied_slot FROM paxos.members
  metrics:
    - member: {usage: LABEL, description: "Name of the member"}
    - connected: {usage: GAUGE, description: "1 if the node has a connection to the member"}
    - applied_slot: {usage: GAUGE, description: "Last slot that the member is known to have applied"}

# What is wrong: a series for each alarm that stands.
paxos_alarm:
  query: |
    SELECT alarm, count(*) AS raised FROM paxos.alarms GROUP BY alarm
  metrics:
    - alarm: {usage: LABEL, description: "Name of the alarm"}
    - raised: {usage: GAUGE, description: "Alarms of that name that stand"}

# Sessions that wait.
paxos_waiting:
  query: |
    SELECT waits_for, count(*) AS sessions FROM paxos.activity GROUP BY waits_for
  metrics:
    - waits_for: {usage: LABEL, description: "What they wait for"}
    - sessions: {usage: GAUGE, description: "Sessions that wait for it"}

# Times, as a histogram.  Steps: write, decide, accept, flush, apply.
paxos_step_seconds:
  query: |
    SELECT step, CASE WHEN le = 'Infinity' THEN '+Inf' ELSE le::text END AS le, count AS bucket FROM paxos.latencies
  metrics:
    - step: {usage: LABEL, description: "Which time"}
    - le: {usage: LABEL, description: "Upper bound in seconds"}
    - bucket: {usage: COUNTER, description: "How many took at most so long"}

# The same, added up.
paxos_step:
  query: |
    SELECT step, count AS seconds_count, sum AS seconds_sum FROM paxos.latencies WHERE le = 'Infinity'
  metrics:
    - step: {usage: LABEL, description: "Which time"}
    - seconds_count: {usage: COUNTER, description: "How many there were"}
    - seconds_sum: {usage: COUNTER, description: "How long they took together"}
