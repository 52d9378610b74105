# No role can make a temporary object depend on a table unseen while the database is converted (src/hooks/dependents.c).
# DDL on that table would fail on one node only.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE ROLE guest LOGIN; CREATE TABLE t (id serial PRIMARY KEY, v int); GRANT INSERT ON t TO guest');
my $guest = $n->session(user => 'guest');
my $convert = 'SELECT paxos_replicate_database()';

# Returns when the conversion waits for a lock, or has ended.
sub start_conversion
{
	my $handle = $n->start_sql($convert);
	PaxosCluster::poll('the conversion waits', sub { !$n->running_sql($handle) || $n->sql('SELECT count(*) FROM pg_locks WHERE NOT granted') });
	return $handle;
}

my $harmless = $n->session(user => 'guest');
is($harmless->query('BEGIN; CREATE TEMP TABLE own (id int PRIMARY KEY CHECK (id > 0)); CREATE TEMP VIEW reads AS TABLE t'), '', 'other temporary objects');

$guest->query('BEGIN; CREATE TEMP TABLE early (r t)');
my $conversion = start_conversion();
$guest->query('COMMIT');
like($n->finish_sql($conversion)->{err}, qr/0A000.*early would depend/s, 'one that is not committed when the conversion begins');
$guest->query('DROP TABLE early');

for my $ddl ('CREATE TEMP TABLE late (r t[])', q{CREATE TEMP TABLE late (i int DEFAULT nextval('t_id_seq'))})
{
	$guest->query('BEGIN; INSERT INTO t VALUES (0)');
	$conversion = start_conversion();
	is($guest->query("$ddl; COMMIT"), '', $ddl);
	like($n->finish_sql($conversion)->{err}, qr/0A000.*late would depend/s, 'while the conversion waits for a writer');
	$guest->query('DROP TABLE late');
	$n->sql('DELETE FROM t');
}

is($n->try($convert)->{err}, '', 'they are not waited for');
is($harmless->query('COMMIT'), '', 'and are not in the way');

done_testing;
