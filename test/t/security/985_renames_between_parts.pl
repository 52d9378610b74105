# Some statements are executed as several, which name their tables.  The owner of two schemas exchanges their names while
# a superuser's statement is between two parts.  No part may reach another role's table (src/features/ddl/origin/split_table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app');
$n1->sql("CREATE SCHEMA $_; GRANT ALL ON SCHEMA $_ TO PUBLIC", %app) for qw(a b c d e f g);
my ($admin, $owner, $holder) = ($n1->session, $n1->session(%app), $n1->session(%app));

sub await_blocked_by
{
	my ($blocker) = @_;
	return $n1->poll_sql("SELECT $blocker->{pid} = ANY (pg_blocking_pids($admin->{pid}))");
}

sub try_rename
{
	my (@pairs) = @_;
	return $n1->try(join(';', 'SET lock_timeout = 100', map {"ALTER SCHEMA $_->[0] RENAME TO $_->[1]"} @pairs));
}

# The statement waits for the table 'gate', which one of its earlier parts alters.
sub swap_during
{
	my ($statement, $gate, $x, $y) = @_;
	$holder->query("BEGIN; SELECT FROM $gate");
	$admin->ask("BEGIN; $statement; COMMIT");
	await_blocked_by($holder);
	try_rename([ $x, 'aside' ], [ $y, $x ], [ 'aside', $y ]);
	$holder->query('ROLLBACK');
	unlike($admin->answer, qr/ERROR/, "$statement succeeds");
	$admin->query('ROLLBACK');
	return;
}

sub keys_of_victim
{
	my ($name) = @_;
	return $n1->sql("SELECT count(*) FROM pg_constraint JOIN pg_class r ON r.oid = conrelid"
		  . " WHERE contype = 'f' AND relname = '$name' AND relowner = 'victim'::regrole");
}

# ---- the foreign key of a new partition, whose schema comes from the search path ----
$n1->sql($_, %app)
  for 'CREATE TABLE ref (id int PRIMARY KEY) USING paxos', 'GRANT REFERENCES ON ref TO victim',
  'SET default_table_access_method = paxos; CREATE TABLE parent (id int PRIMARY KEY) PARTITION BY LIST (id)';
$n1->sql('SET ROLE victim; CREATE TABLE c.p (id int PRIMARY KEY) USING paxos');
$admin->query('SET search_path = a, b, public');
$owner->query('BEGIN; ALTER SCHEMA a RENAME TO x');
$holder->query('BEGIN; CREATE TABLE b.p ()');
$admin->ask('CREATE TABLE p PARTITION OF parent (FOREIGN KEY (id) REFERENCES ref) FOR VALUES IN (1)');
await_blocked_by($owner);
$owner->query('COMMIT');
$n1->poll_sql("SELECT state = 'idle' OR $holder->{pid} = ANY (pg_blocking_pids(pid)) FROM pg_stat_activity WHERE pid = $admin->{pid}");
try_rename([ 'c', 'a' ]);
$holder->query('ROLLBACK');
$admin->answer;
$admin->query('RESET search_path');
is(keys_of_victim('p'), 0, "another role's table gets no foreign key");
is($n1->sql(q{SELECT count(*) FROM pg_constraint JOIN pg_inherits ON inhrelid = conrelid WHERE contype = 'f'}), 1, 'the partition gets it');

# ---- the foreign keys that DROP INDEX ... CASCADE drops ----
$n1->sql($_, %app)
  for 'CREATE TABLE target (id int PRIMARY KEY, u int) USING paxos', 'CREATE UNIQUE INDEX i ON target (u)',
  map {"CREATE TABLE $_ (id int PRIMARY KEY CONSTRAINT k REFERENCES target (u)) USING paxos"} qw(gate d.child);
$n1->sql('SET ROLE victim; CREATE TABLE e.child (id int PRIMARY KEY CONSTRAINT k REFERENCES ref) USING paxos');
swap_during('DROP INDEX i CASCADE', 'gate', 'd', 'e');
is(keys_of_victim('child'), 1, "another role's table keeps its foreign key");

# ---- the typed tables of ALTER TYPE ... CASCADE ----
$n1->sql("SET paxos.ddl = 'all'; CREATE TYPE $_ AS (id int, v text)", %app) for qw(mine theirs);
$n1->sql("CREATE TABLE $_ OF mine (PRIMARY KEY (id)) USING paxos", %app) for qw(first f.typed last);
$n1->sql('SET ROLE victim; CREATE TABLE g.typed OF theirs (PRIMARY KEY (id)) USING paxos');
swap_during('ALTER TYPE mine DROP ATTRIBUTE v CASCADE', 'first, last', 'f', 'g');
is($n1->sql(q{SELECT reloftype::regtype, relnatts FROM pg_class WHERE relname = 'typed' AND relowner = 'victim'::regrole}),
	'theirs|2', "another role's table keeps its type");

done_testing;
