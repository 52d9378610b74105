# A keyed function releases its table before it sends its command, and looks at the table again for a retry or for row
# locks.  DDL can come in between (src/features/keyed/known.c, keyed/row_lock.c, columns.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.ddl = 'all'\npaxos.advisory_locks = local\n");
my ($n) = $c->nodes;
my $icu = 'COLLATE "en-x-icu"';
plan skip_all => 'needs ICU' if !$n->try("SELECT '' $icu")->{ok};
$n->sql(<<"SQL");
CREATE FUNCTION pause() RETURNS text PARALLEL SAFE LANGUAGE plpgsql AS 'BEGIN RETURN pg_advisory_xact_lock_shared(1); END';
CREATE TABLE gate (id serial PRIMARY KEY, v text DEFAULT pause()) USING paxos;
CREATE TABLE hot (id int PRIMARY KEY, b text $icu) USING paxos;
INSERT INTO hot VALUES (1, 'b');
SQL
my ($caller, $gate) = map { $n->session } 1, 2;
$caller->query('SET paxos.row_locks = local');    # for the retries

# Runs the DDL while paxos_txn() computes a default.  A change of the first guard's row then makes it retry.
sub call_around
{
	my ($operation, $ddl) = @_;
	$gate->query('SELECT pg_advisory_lock(1)');
	$caller->ask(<<"SQL" =~ s/\n/ /gr);
SELECT paxos_txn('[{"table": "hot", "key": {"id": 1}, "where": {"b <": "z"}}]',
	'[$operation, {"op": "insert", "table": "gate", "row": {}}]') -> 'results' -> 0 -> 'applied'
SQL
	$n->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted});
	$n->sql("$ddl; UPDATE hot SET b = b || 'b'");
	$gate->query('SELECT pg_advisory_unlock(1)');
	return $caller->answer;
}

sub create_table
{
	my ($columns, $values) = @_;
	$n->sql("DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, $columns) USING paxos; INSERT INTO t VALUES (1, $values)");
	return;
}

my $delete = '"op": "delete", "table": "t", "key": {"id": 1}';

# These two lengths give both definitions the same digest.
create_table("k int, l int, b text $icu, p varchar(16195)", q{1, 1, 'b'});
like(call_around(qq[{$delete, "where": {"b <": "z"}}], 'ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, k, l); ALTER TABLE t ALTER p TYPE varchar(85678)'),
	qr/key lacks primary key column "k"/, 'the key gets more columns');

$n->sql('CREATE TYPE pair AS (x int, j json)');
create_table('p pair', q{'(1,1)'});
my $compare = q{SELECT applied FROM paxos_delete_if('t', '{"id": 1}', '{"p <": "(2)"}')};
like($caller->query($compare =~ s/2/2,2/r), qr/42883/, 'a composite type with json has no order');
$n->sql('ALTER TYPE pair DROP ATTRIBUTE j');
is($caller->query($compare), 't', 'the same session notices that it has got one');

$caller->query('SET paxos.row_locks = cluster');
create_table('k int', 1);
like(call_around("{$delete}", 'ALTER TABLE t DROP id; ALTER TABLE t ADD PRIMARY KEY (k)'), qr/42703/, 'the key is dropped before it is locked');
$caller->query('SET paxos.row_locks = local');

create_table(qq{a text COLLATE "C", b text $icu}, q{'a', 'b'});
is(call_around(qq[{$delete, "where": {"a <": "Z", "b <": "z"}}], "ALTER TABLE t ALTER a TYPE text $icu"), 'true', 'a column gets another collation');
$_->close for $caller, $gate;

done_testing;
