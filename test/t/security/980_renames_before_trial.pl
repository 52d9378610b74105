# The owner of two schemas exchanges their names while a superuser's statement has taken one of them, and has not used it
# yet.  The statement must not reach what is in the other schema (src/base/trial.c, src/features/roles/owned.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE leaver; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app') for $c->nodes;

sub await_lock
{
	my ($session) = @_;
	return $n1->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $session->{pid} AND NOT granted");
}

# ---- the function of an index runs as the table's owner, who has learned the name of the trial's copy ----
$_->sql('CREATE SCHEMA a; CREATE SCHEMA b', %app) for $c->nodes;
$n1->sql($_, %app) for 'CREATE TABLE a.t (id int PRIMARY KEY) USING paxos', 'CREATE TABLE b.t (id int PRIMARY KEY)', <<'SQL';
CREATE SCHEMA f;
CREATE SEQUENCE f.scratch MINVALUE -9223372036854775808;
CREATE SEQUENCE f.privileged;
CREATE FUNCTION f.note() RETURNS void LANGUAGE plpgsql AS $$ BEGIN
	PERFORM setval('f.scratch', ('x' || right(relname, 16))::bit(64)::bigint) FROM pg_class WHERE relname ~ '^paxos_trial_[0-9a-f]{16}$';
	PERFORM nextval('f.privileged') WHERE current_user <> 'app';
END $$;
CREATE FUNCTION f.folded() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN PERFORM f.note(); RETURN 1; END';
CREATE FUNCTION f.key(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + f.folded()'
SQL
my ($admin, $owner) = ($n1->session, $n1->session(%app));
$admin->query('CREATE INDEX ON a.t (f.key(id))');
my $scratch = $n1->sql(q{SELECT 'paxos_trial_' || lpad(to_hex(last_value), 16, '0') FROM f.scratch WHERE is_called});
isnt($scratch, '', 'the function has run in the trial');
$owner->query("CREATE TABLE a.$scratch ()");
$owner = $n1->session;
$owner->query('BEGIN; ALTER SCHEMA a RENAME TO x; ALTER SCHEMA b RENAME TO a');
$admin->ask('CREATE INDEX ON a.t (f.key(id))');
await_lock($admin);
$owner->query('COMMIT');
$admin->answer;
is($n1->sql('SELECT is_called FROM f.privileged'), 'f', 'it has never run as the superuser');
$n1->sql('DROP SCHEMA a, f CASCADE; DROP TABLE x.' . $scratch . '; ALTER SCHEMA x RENAME TO a');
$n1->sql('DROP TABLE a.t');
$n1->sql('DROP SCHEMA a');
$n2->sql('SELECT paxos_barrier()');
$n2->sql('DROP SCHEMA a, b');

# ---- REASSIGN OWNED, after the table that it has named has been dropped ----
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE SCHEMA a; CREATE SCHEMA b; GRANT ALL ON SCHEMA a, b TO PUBLIC', %app);
$n1->sql('SET ROLE leaver; CREATE TABLE a.t (id int PRIMARY KEY); GRANT ALL ON a.t TO app');
$n1->sql('SET ROLE victim; CREATE TABLE b.t (id int PRIMARY KEY)');
my $reader;
($admin, $owner, $reader) = ($n1->session, $n1->session(%app), $n1->session(%app));

# The reader holds up the trial.  The owner queues behind that, and so gets its lock when the trial is rolled back.
$reader->query('BEGIN; SELECT FROM a.t');
$admin->ask('REASSIGN OWNED BY leaver TO app');
await_lock($admin);
$owner->ask('BEGIN; SELECT FROM a.t');
await_lock($owner);
$reader->query('COMMIT');
$owner->answer;
await_lock($admin);
$owner->query('DROP TABLE a.t; ALTER SCHEMA a RENAME TO x; ALTER SCHEMA b RENAME TO a; COMMIT');
$owner->query('ROLLBACK');
$admin->answer;
is($n2->sql(q{SELECT count(*) FROM pg_class WHERE relname = 't' AND relowner = 'victim'::regrole}), 1, 'the other table keeps its owner');

# ---- a transaction's own rename is no obstacle ----
$n1->sql('CREATE SCHEMA early');
$n1->sql('BEGIN; ALTER SCHEMA early RENAME TO late; CREATE TABLE late.t (id int PRIMARY KEY); CREATE INDEX i ON late.t (id); COMMIT');
is($n2->sql(q{SELECT to_regclass('late.i')}), 'late.i', 'a table is created in a schema that was just renamed');
$n2->sql('SET paxos.ddl = tables; CREATE TABLE late.local () USING heap');
$n1->fails('BEGIN; ALTER SCHEMA late RENAME TO later; CREATE TABLE later.local (); COMMIT', '55000', qr/already exists/,
	'the other nodes are still asked');

# ---- another schema has taken the name of one that was dropped ----
$n1->sql('CREATE SCHEMA gone; CREATE SCHEMA heir');
$owner = $n1->session;
$owner->query('BEGIN; DROP SCHEMA gone; ALTER SCHEMA heir RENAME TO gone');
$admin->ask('BEGIN; CREATE TABLE gone.t (id int PRIMARY KEY)');
await_lock($admin);
$owner->query('COMMIT');
like($admin->answer, qr/\AERROR:  40001/, 'a transaction is told to retry');

done_testing;
