# In a replicated database, DDL on a function, type or schema waits for a transaction that has changed or used the same
# object or name, instead of causing 40001.
#
# Fails without the locks of table_locks/object_lock.c, and without mode_of_reference() in table_locks/table_lock.c.
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE stranger LOGIN') for $c->nodes;
my $function = 'FUNCTION %s() RETURNS int LANGUAGE sql RETURN %d';
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE SCHEMA s', q{CREATE TYPE mood AS ENUM ('sad')}, 'CREATE DOMAIN age AS int',
  'CREATE TABLE t (id int PRIMARY KEY, n int)', 'CREATE TABLE u (id int PRIMARY KEY)',
  'CREATE FUNCTION of_row(u) RETURNS int LANGUAGE sql RETURN 1', map { sprintf "CREATE $function", $_, 1 } qw(f g gone);
my ($s1, $s2, $t2, $s3) = map { session_on($_) } $n1, $n2, $n2, $n3;

# The first statement, the second, and the error of the second.  Node 1 is the arbiter.
my @pairs = (
	[ 'ALTER FUNCTION f() COST 1', 'ALTER FUNCTION f() COST 2' ],
	[ sprintf("CREATE OR REPLACE $function", 'f', 2), sprintf("CREATE OR REPLACE $function", 'f', 3) ],
	[ q{ALTER TYPE mood ADD VALUE 'ok'}, q{ALTER TYPE mood ADD VALUE 'happy'} ],
	[ 'ALTER DOMAIN age SET DEFAULT 1', q{COMMENT ON DOMAIN age IS 'years'} ],
	[ 'GRANT USAGE ON SCHEMA s TO stranger', 'GRANT CREATE ON SCHEMA s TO stranger' ],
	[ 'CREATE TABLE s.a (id int PRIMARY KEY)', q{COMMENT ON SCHEMA s IS 'used'} ],
	[ 'CREATE VIEW v AS SELECT f()', 'ALTER FUNCTION f() COST 3' ],
	[ 'ALTER FUNCTION g() COST 3', 'CREATE VIEW w AS SELECT g()' ],
	[ 'CREATE VIEW x AS SELECT n FROM t', 'CREATE INDEX ON t (n)' ],
	[ q{COMMENT ON FUNCTION of_row IS 'one'}, 'ALTER TABLE u SET (fillfactor = 90)' ],
	[ 'SELECT FROM u', 'CREATE RULE r AS ON DELETE TO u DO INSTEAD NOTHING' ],
	[ 'SELECT FROM u', 'DROP RULE r ON u' ],
	[ 'DROP FUNCTION gone()', 'ALTER FUNCTION gone() COST 2', '42883' ],
	[ 'CREATE TABLE b (id int PRIMARY KEY)', 'CREATE TABLE b (id int PRIMARY KEY)', '42P07' ],
	[ 'CREATE TABLE IF NOT EXISTS c (id int PRIMARY KEY)', 'CREATE TABLE IF NOT EXISTS c (id int PRIMARY KEY)' ],
	[ 'CREATE INDEX i ON t (id, n)', 'CREATE INDEX i ON u (id)', '42P07' ],
	[ 'ALTER TABLE b RENAME TO j', 'CREATE VIEW j AS SELECT 1', '42P07' ],
	[ 'ALTER TABLE t ADD CONSTRAINT k UNIQUE (n)', 'ALTER TABLE c RENAME TO k', '42P07' ],
	[ sprintf("CREATE $function", 's.m', 1), sprintf("CREATE $function", 'm', 1) . '; ALTER FUNCTION m() SET SCHEMA s', '42723' ],
	[ 'CREATE ROLE twin', 'CREATE ROLE twin', '42710' ],
	[ 'ALTER ROLE twin LOGIN', 'GRANT stranger TO twin' ],
	[ 'ALTER DATABASE postgres SET jit = off', 'ALTER DATABASE postgres SET work_mem = 5000' ],
	[ 'GRANT SELECT ON t TO twin', 'DROP ROLE twin', '2BP01' ],
	[ 'ALTER ROLE twin RENAME TO single', 'GRANT INSERT ON t TO twin', '42704' ],
	[ 'CREATE SCHEMA z', 'CREATE SCHEMA z', '42P06' ],
	[ sprintf("CREATE OR REPLACE $function", 'h', 1), sprintf("CREATE OR REPLACE $function", 'h', 2) ]);
my @places = ([ $s1, $s2 ], [ $s2, $s3 ], [ $s3, $s1 ]);
for my $i (0 .. $#pairs)
{
	my ($first, $next, $error) = @{ $pairs[$i] };
	my ($holder, $waiter) = @{ $places[ $i % @places ] };
	my $said = $holder->query("BEGIN; $first");
	$waiter->query('BEGIN');
	blocks($waiter, $next);
	$said .= $holder->end . $waiter->answer . $waiter->end;
	is(join(' ', $said =~ /ERROR: +(\w{5})/g), $error // '', "$first, and then $next") or diag $said;
}
is($c->same_everywhere(q{SELECT f(), h(), enum_range(NULL::mood)}, 'the nodes are equal'), '3|2|{sad,ok,happy}', 'and the later changes stay');

for my $waiter ($t2, $s3)
{
	$s2->query('BEGIN; ALTER FUNCTION f() COST 4');
	blocks($waiter, 'ALTER FUNCTION f() COST 5');
	is($s2->end . $waiter->answer, '', "autocommit DDL on node $waiter->{on}{number} waits, too");
}

$s2->query('BEGIN; ALTER FUNCTION f() COST 5');
blocks($s3, 'CREATE VIEW y AS SELECT f()');
is($s2->end . $s3->answer, '', 'and so does autocommit DDL that only refers to the object');

$s2->query('BEGIN; SAVEPOINT p; ALTER FUNCTION f() COST 6; CREATE TABLE s.d (id int PRIMARY KEY)');
like($s3->query(q{BEGIN; SET LOCAL lock_timeout = '50ms'; ALTER FUNCTION f() COST 7}), qr/55P03/, 'lock_timeout ends the wait');
is($s3->query('ROLLBACK; BEGIN; CREATE TABLE s.e (id int PRIMARY KEY)') . $s3->end, '', 'two transactions can refer to one object');
$n3->fails('ALTER FUNCTION f() COST 8', '42501', qr/must be owner/, 'a role that may not change the object does not queue for it', user => 'stranger');
blocks($s3, 'ALTER FUNCTION f() COST 9');
is($s2->query('ROLLBACK TO p') . $s3->answer . $s2->end, '', 'a rollback to a savepoint releases the lock');

$s2->query('BEGIN; ALTER FUNCTION f() COST 10');
$s3->query('BEGIN; ALTER FUNCTION g() COST 11');
blocks($s2, 'ALTER FUNCTION g() COST 10');
$s3->ask('ALTER FUNCTION f() COST 11');
my %errors = errors($s2, $s3);
is(join(' ', map { /ERROR: +(\w{5})/ } values %errors), '40P01', 'a deadlock ends one of the transactions');

# The autocommit statement keeps its lock on g() if it starts again after the first commit.  If its node has not applied
# that by then, it goes on instead, releases the lock with the error, and succeeds in a retry.
$s1->query('BEGIN; ALTER FUNCTION g() COST 12');
$s3->query('BEGIN; LOCK u');
$s2->query(q{SET deadlock_timeout = '100ms'});
blocks($s2, 'CREATE OR REPLACE FUNCTION g() RETURNS int LANGUAGE sql RETURN (SELECT min(id) FROM u)');
blocks($s3, q{SET LOCAL deadlock_timeout = '1min'; ALTER FUNCTION g() COST 13});
$s1->end;
%errors = errors($s2, $s3);
like($errors{$s2} // '40P01', qr/40P01/, 'autocommit DDL does not retry a deadlock that its remaining locks would close again');
is($errors{$s3}, undef, 'and the other transaction commits');

done_testing;
