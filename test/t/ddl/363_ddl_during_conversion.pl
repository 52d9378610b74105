# Local DDL that runs while a table or the database is converted takes effect on all nodes or on none
# (src/features/convert/conversion_lock.c, src/features/convert/become.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
$c->await_leader;
my ($n, $n2) = $c->nodes;
$_->sql('CREATE ROLE reader') for $n, $n2;
my ($first, $second, $converter) = map { $n->session } 1 .. 3;

# Returns when the statement waits for a lock, or has ended.
sub begin_statement
{
	my ($session, $sql) = @_;
	$session->ask($sql);
	PaxosCluster::poll("$sql waits or ends",
		sub { $session->answered || $n->sql("SELECT pg_blocking_pids($session->{pid}) <> '{}'") eq 't' });
}

# Creates a table, and begins to convert it while a transaction that has run this command is open.
sub convert_during
{
	my ($t, $command) = @_;
	$n->sql(
		"CREATE TABLE $t (id serial PRIMARY KEY, v text, n serial); CREATE INDEX ${t}_v ON $t (v);
		GRANT INSERT, SELECT (v) ON $t TO reader; GRANT USAGE ON ${t}_id_seq, ${t}_n_seq TO reader");
	$first->query("BEGIN; $command");
	begin_statement($converter, "ALTER TABLE $t SET ACCESS METHOD paxos");
}

sub finish { return $first->query('COMMIT') . $converter->answer; }
sub everywhere { my ($query) = @_; return join ' ', map { $_->sql_after_barrier($query) } $n, $n2; }

# ---- the other command comes first ----
for (
	[ a => 'REVOKE SELECT (v) ON a FROM reader', q{has_column_privilege('reader', 'a', 'v', 'SELECT')} ],
	[ b => 'REVOKE USAGE ON b_id_seq FROM reader', q{has_sequence_privilege('reader', 'b_id_seq', 'USAGE')} ],
	[ c => 'REVOKE INSERT ON c FROM reader', q{has_table_privilege('reader', 'c', 'INSERT')} ],
	[ d => 'ALTER INDEX d_v RENAME TO d_w', q{to_regclass('d_w') IS NULL} ],
	[ e => 'ALTER INDEX e_v SET (fillfactor = 50)', q{reloptions IS NULL FROM pg_class WHERE relname = 'e_v'} ])
{
	my ($t, $command, $unchanged) = @$_;
	convert_during($t, $command);
	is(finish() || everywhere("SELECT $unchanged"), 'f f', "$command takes effect on both nodes");
}

convert_during('f', q{SELECT nextval('f_id_seq')});
is($converter->answer, '', 'the conversion does not wait for a transaction that has called nextval()');
$first->query('COMMIT');

$n->sql('CREATE SCHEMA many; ' . join '; ', map { "CREATE TABLE many.t$_ ()" } 1 .. 30);
$first->query('BEGIN; GRANT SELECT ON ALL TABLES IN SCHEMA many TO reader');
cmp_ok($n->sql("SELECT count(*) FROM pg_locks WHERE pid = $first->{pid}"), '<', 30, 'GRANT keeps no lock for each table');
convert_during('g', 'SELECT');
is($converter->answer, '', 'and does not hold up the conversion of another table');
$first->query('COMMIT');
$n->sql('DROP SCHEMA many CASCADE');

# ---- the conversion comes first ----
for (
	[ h => 'GRANT UPDATE (id) ON h TO reader', q{has_column_privilege('reader', 'h', 'id', 'UPDATE')} ],
	[ i => 'GRANT UPDATE ON i_id_seq TO reader', q{has_sequence_privilege('reader', 'i_id_seq', 'UPDATE')} ],
	[ j => 'ALTER INDEX j_v RENAME TO j_w', q{to_regclass('j_v') IS NULL} ],
	[ k => 'ALTER SEQUENCE k_id_seq OWNED BY NONE', q{pg_get_serial_sequence('k', 'id') IS NULL} ],
	[ l => 'ALTER SEQUENCE l_id_seq MAXVALUE 1000', q{seqmax = 1000 FROM pg_sequence WHERE seqrelid = 'l_id_seq'::regclass} ],
	[ m => 'ALTER INDEX m_v SET (fillfactor = 50)', q{reloptions IS NOT NULL FROM pg_class WHERE relname = 'm_v'} ])
{
	my ($t, $command, $changed) = @$_;
	convert_during($t, "REVOKE USAGE ON ${t}_n_seq FROM reader");    # leaves the table unlocked, also on PostgreSQL 18
	begin_statement($second, $command);
	is(finish(), '', "$command: the table is converted");
	like($second->answer, qr/ERROR/, 'the command fails');
	is(everywhere("SELECT $changed"), 'f f', 'and has changed nothing');
}

# ---- the database ----
$n->sql('CREATE TABLE early (id int PRIMARY KEY)');
$first->query('BEGIN; PREPARE q AS SELECT 1 AS a INTO late; EXPLAIN ANALYZE EXECUTE q');
begin_statement($converter, 'SELECT paxos_replicate_database()');
unlike(finish(), qr/ERROR/, 'the database is converted during EXPLAIN ANALYZE EXECUTE of SELECT INTO');
is(everywhere(q{SELECT to_regclass('late')}), 'late late', 'with the new table');

# ---- a sequence that leaves its table ----
$n->sql('SET paxos.ddl = tables; CREATE TABLE o (id serial PRIMARY KEY) USING heap');
$first->query('BEGIN; ALTER SEQUENCE o_id_seq OWNED BY NONE');
begin_statement($converter, 'ALTER TABLE o SET ACCESS METHOD paxos');
like(finish(), qr/0A000.*sequence/s, 'a table whose sequence is no longer its own is not converted');

done_testing;
