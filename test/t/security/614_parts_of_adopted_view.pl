# A local view does not take a local trigger or rule along when it becomes replicated (src/features/ddl/apply/adoption.c).  A placeholder
# for a schema gets no default privileges (src/features/ddl/apply/placeholder.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app; ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO app',
  q{CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};
$c->await_equal;

my $VIEW = 'CREATE OR REPLACE VIEW %s AS SELECT 1 AS a';
my %part = (
	trigger => 'CREATE TRIGGER p INSTEAD OF INSERT ON %s FOR EACH ROW EXECUTE FUNCTION f()',
	rule => 'CREATE RULE p AS ON INSERT TO %s DO INSTEAD NOTHING');

sub create_local
{
	my ($node, $view, @parts) = @_;
	return $node->sql(join ";\n", 'SET paxos.ddl = tables', map { sprintf $_, $view } $VIEW, @parts);
}

for my $kind (sort keys %part)
{
	for my $node ($n1, $n3)
	{
		my $view = $kind . $node->id;
		create_local($node, $view, $part{$kind});
		like($n1->try(sprintf $VIEW, $view)->{err}, qr/local $kind p on view \S*$view blocks replication/, "a $kind on node " . $node->id);
		$node->sql("DROP $kind p ON $view");
		is($n1->try(sprintf $VIEW, $view)->{err}, '', 'without it, the view is adopted');
	}
}

create_local($n3, $_, values %part) for qw(same other);
$n1->sql('SELECT paxos_barrier()');
my $applied = $n3->sql_after_barrier('SELECT applied FROM paxos.status');
$n3->stop;
$n1->sql(sprintf $_, 'same') for $VIEW, values %part;
$n1->sql(sprintf $_, 'other') for $VIEW, $part{rule};
$_->sql("SET paxos.ddl = tables;\nCREATE SCHEMA missing") for $n1, $n2;
$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA missing GRANT SELECT ON TABLES TO app');
$n1->fill_log(100);
$c->cut_logs($applied, $n1, $n2);
my $log = $n3->log_size;
$n3->start;
PaxosCluster::poll('the snapshot is refused', sub { $n3->log_since($log) =~ /local trigger p on view \S*other blocks replication/ });
$n3->sql("SET paxos.ddl = tables;\nDROP TRIGGER p ON other");
ok($c->await_equal, 'a snapshot adopts the triggers and rules that the source has');
is($n3->sql(q{SELECT has_schema_privilege('app', 'missing', 'USAGE, CREATE')}), 'f', 'only superusers can use a placeholder');

done_testing();
