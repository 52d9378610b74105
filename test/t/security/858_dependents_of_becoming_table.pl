# No role can make a local object depend on a table unseen while SET ACCESS METHOD converts it (src/entry/hooks/dependents.c).
# DDL on that table would fail on one node only.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest');
my $guest = $n->session(user => 'guest');

my $i = 0;
for my $ddl (
	'CREATE TEMP TABLE holder (r %s)',
	'CREATE TEMP TABLE holder (r %s[])',
	q{CREATE TEMP TABLE holder (i int DEFAULT nextval('%s_id_seq'))},
	q{CREATE TEMP TABLE holder (r regclass DEFAULT '%s_pkey')},
	'CREATE TABLE holder (i int); CREATE CONSTRAINT TRIGGER k AFTER INSERT ON holder FROM %s FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()',
	'CREATE TABLE holder (r %s)')
{
	my $table = 't' . ++$i;
	$n->sql("CREATE TABLE $table (id serial PRIMARY KEY, v int); GRANT TRIGGER ON $table TO guest");
	is($guest->query('BEGIN; ' . sprintf($ddl, $table)), '', sprintf($ddl, $table));
	my $conversion = $n->start_sql("ALTER TABLE $table SET ACCESS METHOD paxos");
	PaxosCluster::poll('the conversion waits', sub { !$n->running_sql($conversion) || $n->sql('SELECT count(*) FROM pg_locks WHERE NOT granted') });
	$guest->query('COMMIT');
	like($n->finish_sql($conversion)->{err}, qr/2BP01.*holder depends on it/s, 'is seen, although it was not committed when the conversion began');
	$guest->query('DROP TABLE holder');
}

done_testing;
