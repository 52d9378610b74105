# With IF EXISTS, a trial that no longer finds its view succeeds.  The statement must not be sent unchecked (src/features/ddl/origin/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; CREATE SCHEMA own AUTHORIZATION app');
$n->sql(q{SET paxos.ddl = 'all'; CREATE VIEW own.v AS SELECT 1 AS a}, %app);
my ($issuer, $holder) = map { $n->session(%app) } 1 .. 2;
$issuer->query('SET search_path = own');

sub without_trial
{
	my ($statement) = @_;
	$n->sql('GRANT USAGE ON SCHEMA own TO app', %app);
	$holder->query('BEGIN; TABLE own.v');
	$issuer->ask($statement);
	$n->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $issuer->{pid} AND NOT granted");
	$holder->query('REVOKE USAGE ON SCHEMA own FROM app; COMMIT');
	return like($issuer->answer, qr/does not exist/, $statement);
}

is($n->try('ALTER VIEW own.v SET (paxos.inherits)', %app)->{sqlstate}, '22023', 'the internal option is not for users');
without_trial(q{ALTER VIEW IF EXISTS v SET (paxos.inherits, "column".a = '7'), RESET (security_barrier)});
is($n->sql(q{SELECT attinhcount FROM pg_attribute WHERE attrelid = 'own.v'::regclass}), 0, 'it does not write the catalogs');
without_trial('ALTER VIEW IF EXISTS v SET (paxos.inherits, security_barrier)');

done_testing;
