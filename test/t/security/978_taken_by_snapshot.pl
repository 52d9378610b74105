# A snapshot does not give a superuser's local object to an ordinary role that has created the same one on the other
# nodes (src/features/ddl/bindings/binding.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; GRANT CREATE ON SCHEMA public TO alice') for $c->nodes;

my @definitions = (
	q{CREATE FUNCTION job() RETURNS int LANGUAGE sql AS 'SELECT 1'},
	'CREATE VIEW allowed AS SELECT 1 AS one', 'CREATE DOMAIN amount AS int');
my $common = q{CREATE FUNCTION common() RETURNS int LANGUAGE sql AS 'SELECT 1'};
$n3->sql($_) for @definitions, $common;

my $applied = $n3->sql('SELECT applied FROM paxos.status');
$n3->stop;
$n1->poll_sql('SELECT true FROM paxos_barrier()');
$n1->sql("SET paxos.ddl = 'all'; $_", user => 'alice') for @definitions;
$n1->sql("SET paxos.ddl = 'all'; $common");
$n1->fill_log(100);
$c->cut_logs($applied, $n1, $n2);
$n3->start;

my %repairs = (
	'ALTER FUNCTION job RENAME TO job_here' => qr/function public\.job\(\)/,
	'ALTER VIEW allowed RENAME TO allowed_here' => qr/view public\.allowed/,
	'ALTER DOMAIN amount OWNER TO alice' => qr/type public\.amount/);
PaxosCluster::poll('the snapshot is loaded', sub {
	my $log = join '', $n3->log_since(0);
	for (grep { $log =~ /$repairs{$_} of this node belongs to role "postgres"/ } keys %repairs)
	{
		$n3->sql($_);
		delete $repairs{$_};
	}
	return $n3->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded';
}, 120);
is(join(', ', sort keys %repairs), '', 'the snapshot waits for a superuser');
is($n3->sql(q{SELECT string_agg(proowner::regrole::text, ',' ORDER BY proname) FROM pg_proc WHERE proname LIKE 'job%'}),
	'alice,postgres', 'the local function keeps its owner');
is($n3->sql(q{SELECT count(*) FROM paxos.object WHERE objid IN ('common'::regproc, 'amount'::regtype)}),
	2, 'objects with the same owner become the replicated ones');
done_testing;
