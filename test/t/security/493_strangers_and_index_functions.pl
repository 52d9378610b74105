# What one role creates beside another role's index functions does not hold that role up (src/features/gate/index_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO PUBLIC',
  q{ALTER ROLE app SET lock_timeout = '5s'};
$n1->sql(<<'SQL', user => 'app');
CREATE TYPE mood AS ENUM ('good');
CREATE FUNCTION same(a mood, b mood) RETURNS bool IMMUTABLE RETURN a = b;
CREATE FUNCTION is_good(m mood) RETURNS bool IMMUTABLE RETURN same(m, 'good');
CREATE TABLE t (m mood);
CREATE INDEX ON t (is_good(m));
SQL
$c->await_equal;
my $guest = $n2->session(user => 'guest');

sub unaffected
{
	my ($by, $sql, $name) = @_;
	is($guest->query($by), '', $name);
	is($n1->try($sql, user => 'app')->{err}, '', $sql);
	return;
}

$guest->query('CREATE TYPE other AS ENUM (); CREATE VIEW own_view AS SELECT 1; CREATE TABLE own_table (n int); BEGIN');
unaffected("CREATE CAST ($_ AS mood) WITH INOUT", 'TABLE t', "an uncommitted cast from $_") for qw(other other[] own_view own_table);
unaffected('ROLLBACK; CREATE FUNCTION to_mood(other) RETURNS mood RETURN NULL::mood; CREATE CAST (other AS mood) WITH FUNCTION to_mood',
	'CREATE INDEX ON t (is_good(m), m)', 'a cast with a function');

$n1->sql('CREATE TABLE words (w text)');
$n1->sql(<<'SQL', user => 'guest');
CREATE TABLE mine (o other);
CREATE FUNCTION to_int(other) RETURNS int LANGUAGE sql AS 'SELECT length((NULL::public.words).w)';
DROP CAST (other AS mood);
CREATE CAST (other AS int) WITH FUNCTION to_int;
CREATE FUNCTION is_null(o other) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT o IS NULL /* later() */';
CREATE INDEX ON mine (is_null(o));
SQL
$n1->sql('CREATE FUNCTION later() RETURNS int RETURN 1; GRANT UPDATE ON words TO guest');
unaffected('BEGIN; LOCK words', 'BEGIN; CREATE TABLE unrelated (o other); COMMIT', 'a lock on a table that a body reads');

sub operator { my ($number) = @_; return 'pg_temp.' . (sprintf('%08b', $number) =~ tr/01/#@/r); }
my $chain = join ';', map { sprintf 'CREATE OPERATOR %s (leftarg = mood, rightarg = mood, function = same, %s = OPERATOR(%s))',
	operator($_), $_ % 2 ? 'negator' : 'commutator', operator($_ - 1) } 1 .. 90;
unaffected("ROLLBACK; $chain", q{INSERT INTO t VALUES ('good')}, 'a chain of temporary operators');
$c->await_equal;
my ($peak_kb) = PaxosCluster::Node::slurp('/proc/' . $n2->worker_pid('learner') . '/status') =~ /VmHWM:\s*(\d+)/;
cmp_ok($peak_kb, '<', 150_000, 'the apply worker needs little memory for it');
$guest->close;

done_testing;
