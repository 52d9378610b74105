# Rows that expire by a column (leases/expiry.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice') for $c->nodes;
my %alice = (user => 'alice');
my ($past, $future) = ("now() - interval '1s'", "now() + interval '1 day'");
sub ids { my ($table) = @_; return "SELECT string_agg(id::text, ' ' ORDER BY id) FROM $table"; }
sub await_ids { my ($table, $ids, $name) = @_; $_->poll_sql(ids($table), $ids) for $c->alive; return pass($name); }

# ---- the call ----
$n1->sql('CREATE TABLE token (id int PRIMARY KEY, until timestamptz, day date) USING paxos; CREATE TABLE own (until timestamptz) USING heap', %alice);
$n1->fails("SELECT paxos_expire_rows($_->[0])", $_->[1], qr/./, "paxos_expire_rows($_->[0])", user => $_->[2] // 'alice') for
  [ "'token', 'until'", '42501', 'bob' ], [ "'token', 'day'", '42804' ], [ "'token', 'none'", '42703' ], [ "'own', 'until'", '42809' ],
  [ "'paxos.kv', 'key'", '42809', 'postgres' ], [ "NULL, 'until'", '22004' ];
$n1->sql("INSERT INTO token VALUES (1, $past), (2, $future), (3, NULL), (4, now() + interval '2s'); SELECT paxos_record_changes('token', '1h')", %alice);
my $since = $n1->sql('SELECT paxos_snapshot_position()');
$_->sql("SELECT paxos_expire_rows('token', 'until')", %alice) for $n1, $n2;
is($n3->sql('TABLE paxos.expiring_tables', %alice), 'token|until', 'the call can be repeated, and all nodes know of it');
await_ids('token', '2 3', 'rows are deleted when their time has passed');
is($n3->sql("SELECT string_agg(old->>'id', ' '), bool_and(log_time >= (old->>'until')::timestamptz) FROM paxos_changes('token', $since) WHERE op = 'D'"),
	'1 4|t', 'not before, and the feed shows it');
like($n1->sql('EXPLAIN UPDATE token SET day = NULL WHERE id = 2'), qr/PaxosKeyed/, 'the table keeps the fast path');

# ---- batches ----
$since = $n1->sql('SELECT paxos_snapshot_position()');
$n2->sql("INSERT INTO token SELECT i, $past FROM generate_series(100, 5099) i");
await_ids('token', '2 3', 'many rows');
is($n1->sql("SELECT sum(n), max(n) <= 1000 FROM (SELECT count(*) n FROM paxos_changes('token', $since, most => NULL) WHERE op = 'D' GROUP BY position) t"),
	'5000|t', 'go in small transactions');

# ---- a time that is extended meanwhile ----
# Row 6 expires at the same moment, and so shows that a sweeper has come.
for my $n ($c->await_leader, (grep { $_ != $c->await_leader } $c->nodes)[0])
{
	my $s = $n->session;
	$s->query("INSERT INTO token SELECT i, now() + interval '4s' FROM generate_series(5, 6) i");
	my $updated = $s->query("BEGIN; UPDATE token SET until = $future WHERE id = 5 RETURNING id");
	$n->poll_sql('SELECT count(*) FROM token WHERE id = 6', 0);
	is($s->end, '', "a transaction on node $n->{number} extends a time that passes meanwhile");
	is($n->sql('DELETE FROM token WHERE id = 5 RETURNING id'), $updated, 'and the row stays');
}

# ---- code of the owner, and rows that cannot be deleted ----
$n1->sql(<<'END', %alice);
CREATE TABLE gone (id int PRIMARY KEY, who name) USING paxos;
CREATE TABLE pin (id int PRIMARY KEY REFERENCES token) USING paxos;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO gone VALUES (old.id, current_user); RETURN old; END';
CREATE TRIGGER note BEFORE DELETE ON token FOR EACH ROW EXECUTE FUNCTION note();
ALTER TABLE token ENABLE ROW LEVEL SECURITY;
GRANT SELECT, DELETE ON token TO bob;
BEGIN;
INSERT INTO token SELECT i, now() FROM generate_series(10, 59) i;
INSERT INTO pin VALUES (10), (11), (40);
COMMIT;
END
await_ids('token', '2 3 10 11 40', 'rows that cannot be deleted do not hold back the others');
is($n1->sql('SELECT count(*), min(who), max(who) FROM gone'), '47|alice|alice', 'triggers run as the owner');
$n1->sql('DELETE FROM token', user => 'bob');
is($n1->sql('SELECT count(*) FROM token'), 5, 'the policy lets nobody delete');
my $alarm = "SELECT string_agg(detail, '') FROM paxos.alarms WHERE alarm = 'rows not expired'";
my $leader = $c->await_leader;
$leader->poll_sql("SELECT ($alarm) ~ 'public.token.*violates foreign key'");
unlike($leader->sql($alarm, user => 'bob'), qr/token/, 'they raise an alarm, whose detail is confidential');
$n1->sql('DROP TABLE pin; DROP TRIGGER note ON token');
await_ids('token', '2 3', 'they go when the obstacle has');
$leader->poll_sql($alarm, '');

# ---- DDL ----
$n1->sql(<<'END', %alice);
ALTER TABLE token RENAME until TO "Valid until";
ALTER TABLE token RENAME TO ticket;
CREATE TABLE archive (LIKE ticket INCLUDING ALL) USING paxos;
CREATE TABLE part (id int PRIMARY KEY, until timestamptz) PARTITION BY HASH (id) USING paxos;
CREATE TABLE part0 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE part1 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX ON part (until);
SELECT paxos_expire_rows('part', 'until');
INSERT INTO archive VALUES (7, now());
INSERT INTO ticket VALUES (7, now());
INSERT INTO part SELECT i, now() + (i > 97)::int * interval '1 day' FROM generate_series(1, 100) i;
END
await_ids('ticket', '2 3', 'a table and its column can be renamed');
await_ids('part', '98 99 100', 'a partitioned table');
is($n1->sql(ids('archive')), 7, 'a table that is like it keeps its rows');
$n1->fails('ALTER TABLE ticket DROP "Valid until"', '2BP01', qr/depend/, 'the column is not dropped by accident');

# The first batch waits in a trigger, and the call waits for it.  No later batch deletes by the former rule.
$n1->sql(<<'END', %alice);
CREATE TABLE draft (id int PRIMARY KEY, until timestamptz, never timestamptz) USING paxos;
CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	WHILE old.id = 1 AND NOT EXISTS (SELECT FROM pg_locks WHERE relation = TG_RELID AND NOT granted) LOOP PERFORM pg_sleep(0.001); END LOOP;
	RETURN old;
END $$;
CREATE TRIGGER pause BEFORE DELETE ON draft FOR EACH ROW EXECUTE FUNCTION pause();
SELECT paxos_expire_rows('draft', 'until');
INSERT INTO draft SELECT i, now() FROM generate_series(1, 100) i;
END
$leader = $c->await_leader;
$leader->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", 1);
my $kept = $leader->sql("BEGIN; LOCK draft; SELECT paxos_expire_rows('draft', 'never'); SELECT count(*) FROM draft; COMMIT") =~ s/\s//gr;
$leader->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE backend_type ~ 'sweeper'", 0);
is($leader->sql('SELECT count(*) FROM draft'), $kept, 'a pass ends when the rule changes');
$n1->sql('DROP TABLE draft');

# ---- a join, and a failover ----
my $n4 = $c->add_newcomer('n4', cut => -1, roles => [qw(alice bob)]);
$c->await_leader->sql("SELECT paxos_transfer_leadership('n4')");
$n4->poll_sql('SELECT role FROM paxos.status', 'leader');
$n4->sql("INSERT INTO ticket VALUES (8, $past)");
await_ids('ticket', '2 3', 'a node that has joined expires rows');
$n1->sql("INSERT INTO ticket VALUES (9, now() + interval '2s')");
$n4->kill9;
$c->await_followers;
await_ids('ticket', '2 3', 'and so does the next leader');

# ---- a dump, whose rows have expired when it is restored ----
$n1->sql(<<'END', %alice);
CREATE TABLE child (id int PRIMARY KEY REFERENCES ticket ON DELETE CASCADE) USING paxos;
INSERT INTO child VALUES (2), (3);
SELECT paxos_expire_rows('part', NULL);
END
is($n2->sql('TABLE paxos.expiring_tables'), 'ticket|Valid until', 'null ends the expiry');
my $dump = "$n1->{dir}/dump";
$n1->run('dump', 'pg_dump', '-d', $n1->conninfo, '-Fc', '-t', 'ticket', '-t', 'child', '-f', $dump);
$n1->sql('ALTER TABLE ticket DROP "Valid until" CASCADE');
is($n2->sql('SELECT count(*) FROM paxos.expiring_tables'), 0, 'and so does DROP COLUMN with CASCADE');
$n1->sql('DROP TABLE child, ticket');

# With --jobs, pg_restore may still have to create foreign keys.  Two rows of another table show that the leader has looked twice.
$n1->sql("SELECT paxos_expire_rows('archive', 'Valid until')");
await_ids('archive', '', 'another table');
my $restorer = $n2->session;
$restorer->query('SET application_name = pg_restore');
$n1->run('restore', 'pg_restore', '-d', $n1->conninfo, '--exit-on-error', $dump);
$n1->sql(qq{UPDATE ticket SET "Valid until" = $past WHERE id = 2});
for my $id (1, 2)
{
	$n1->sql("INSERT INTO archive VALUES ($id, $past)");
	$n1->poll_sql(ids('archive'), '');
}
is($n1->sql(ids('ticket')), '2 3', 'a new table waits while pg_restore is connected');
$restorer->query('RESET application_name');
await_ids('child', '3', 'rows expire after a restore, and cascade');
$c->await_equal;
done_testing;
