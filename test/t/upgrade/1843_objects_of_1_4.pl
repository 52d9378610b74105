# What 1.4 has left behind: copies of trigger functions (src/features/ddl/origin/copied_functions.c), and a schema that it has opened.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use PaxosManual;
use PaxosServer;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";

sub sets { my ($name, $value) = @_; return "CREATE OR REPLACE FUNCTION $name() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v := $value; RETURN NEW; END'"; }

sub with_trigger
{
	my ($node, $name) = @_;
	$node->sql($_, user => 'app')
	  for "CREATE TABLE $name (id serial PRIMARY KEY, v int) USING paxos", sets($name, 1), "CREATE TRIGGER g BEFORE INSERT ON $name FOR EACH ROW EXECUTE FUNCTION $name()";
	return;
}

sub upgrade
{
	my ($node) = @_;
	$node->stop;
	$node->run_build(undef);
	$node->start;
	$node->{cluster}->await_followers;
	$node->sql('ALTER EXTENSION paxos_ext UPDATE');
	return;
}

{
	my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ]);
	my ($n1, $n2, $n3) = $c->nodes;
	$c->await_followers;
	my $stored = sub { my ($table) = @_; return join ' ', map { $_->sql_after_barrier("INSERT INTO $table DEFAULT VALUES RETURNING v") } $c->nodes; };
	my $replicated = q{SELECT string_agg(identity, ' ' ORDER BY identity) FROM paxos.objects};
	my $alarm = q{SELECT detail FROM paxos.alarms WHERE alarm = 'trigger functions differ'};

	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	with_trigger($n1, $_) for qw(same differs early);
	$c->await_equal;
	$n3->sql(sets('differs', 3), user => 'app');

	# ---- beside members of 1.4 ----
	upgrade($n1);
	with_trigger($n1, 'of_new');
	with_trigger($n2, 'of_old');
	$n2->sql(sets('of_new', 2), user => 'app');
	is($stored->('of_new'), '2 2 2', 'CREATE TRIGGER replicates its function to members of 1.4');
	$n1->sql(sets('early', 2), user => 'app');
	is($stored->('early'), '2 2 2', 'CREATE OR REPLACE replicates a copy that has not been adopted');
	like($n2->try(q{SET paxos.ddl = 'all'; CREATE EXTENSION tcn})->{err}, qr/WARNING: .*not created on node "node1"/, 'a member of 1.4 cannot create an extension here, and says so');

	# ---- after the upgrade ----
	upgrade($_) for $n2, $n3;
	$_->poll_sql($replicated, 'public.early() public.of_new() public.of_old() public.same()') for $c->nodes;
	$n3->sql(q{ALTER FUNCTION same() SET work_mem = '1MB'}, user => 'app');
	is($n1->sql_after_barrier(q{SELECT proconfig FROM pg_proc WHERE proname = 'same'}), '{work_mem=1MB}', 'equal copies are adopted');
	$n1->poll_sql($alarm, 'public.differs(): differs on node "node3"');
	is($stored->('differs'), '1 1 3', 'an alarm names a copy that differs, which stays as it is');

	# A new apply worker compares at once.
	$n3->stop;
	$n1->restart;
	$n2->poll_sql("SELECT NOT EXISTS ($alarm)");
	unlike($n1->sql($replicated), qr/differs/, 'it is not adopted while that node is down');
	$n3->start;
	$n3->poll_sql("SELECT EXISTS ($alarm)");

	$n2->sql(sets('differs', 2), user => 'app');
	is($stored->('differs'), '2 2 2', 'CREATE OR REPLACE resolves it');
	$_->poll_sql("SELECT NOT EXISTS ($alarm)") for $c->nodes;
	$c->stop_all;
}

# ---- the queries of the release notes ----
{
	my $c = PaxosCluster->new(nodes => 2, builds => [ ($previous) x 2 ], conf => 'paxos.max_databases = 2');
	my ($node) = $c->nodes;
	$c->await_followers;
	$node->sql($_) for 'CREATE DATABASE opened', 'CREATE DATABASE stays';
	$node->sql('REVOKE ALL ON SCHEMA public FROM PUBLIC', database => 'opened');
	$node->sql($_) for 'SELECT paxos_replicate_server()', q{SELECT paxos_add_database('opened')};
	my $await_usable = sub { $_->poll_sql(q{SELECT usable AND voter FROM paxos.databases WHERE name = 'opened'}) for $c->nodes };
	$await_usable->();
	upgrade($_) for $c->nodes;
	$await_usable->();
	await_in($_, 'opened', 'SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL) for $c->nodes;
	my ($to_check, $is_open) = map { $_->{text} } PaxosManual::sections("$FindBin::RealBin/../../../docs/releases.md", '1.5');
	is($node->sql($to_check), 'opened', 'a query finds the databases to check');
	is($_->sql($is_open, database => 'opened'), 'public', "and another the schema that 1.4 has opened on node $_->{number}") for $c->nodes;
	$node->sql('REVOKE USAGE ON SCHEMA public FROM PUBLIC', database => 'opened');
	is($_->sql($is_open, database => 'opened'), '', "one REVOKE closes it again on node $_->{number}") for $c->nodes;
}

done_testing;
