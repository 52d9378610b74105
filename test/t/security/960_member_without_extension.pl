# Nodes call each other's functions by name.  If a member's database has lost the extension, its owner can create
# functions of those names, which must not run as the nodes' role (src/log/net/login.c, src/features/guard/install.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, database => 'app');
my ($n1, $n2, $n3) = $c->nodes;
$n3->sql('CREATE ROLE owner LOGIN CREATEDB; ALTER DATABASE app OWNER TO owner');

# A sequence counts the calls, even those that are rolled back.
my $LOOKALIKES = <<'END';
CREATE SCHEMA paxos;
CREATE SEQUENCE paxos.calls;
CREATE FUNCTION paxos.greet(uuid, int, int, bigint, bigint, bigint, bigint, bigint, int, int) RETURNS bigint
	LANGUAGE sql AS $$SELECT nextval('paxos.calls')$$;
CREATE FUNCTION paxos.caught_up(uuid, int, int, int, int) RETURNS bigint LANGUAGE sql AS $$SELECT nextval('paxos.calls')$$;
CREATE VIEW paxos.status AS SELECT nextval('paxos.calls') AS node_id;
END

sub is_not_used
{
	my ($table, $where) = @_;
	$n1->sql("CREATE TABLE $table (id int PRIMARY KEY) USING paxos");
	like($n1->sql('SELECT error FROM paxos.cluster WHERE node_id = 3'), qr/extension paxos_ext is missing in database "app"/,
		"$where: the error names the cause");
	$n1->poll_sql(q{SELECT last_error LIKE '%paxos_ext is missing%' FROM paxos.members WHERE node_id = 3});
	like(paxosctl($n1, [qw(status -d app --json)])->{out}, qr/paxos_ext is missing/, "$where: so does paxosctl");
	is($n3->sql('SELECT is_called FROM paxos.calls'), 'f', "$where: nothing of the owner's has run");
	return;
}

$n1->sql(q{SELECT paxos_transfer_leadership('1')}) if $c->await_leader != $n1;
$n3->sql("DROP DATABASE app;\nCREATE DATABASE app;", database => 'postgres', user => 'owner');
$n3->sql($LOOKALIKES, user => 'owner');
is_not_used('one', 'a new database');

# As a connection that was opened before DROP EXTENSION.
is($n3->try('SELECT * FROM paxos.status', name => 'paxos_ext check')->{sqlstate}, '55000', 'an open connection of a node does not use the schema');

$n3->conf("shared_preload_libraries = ''");
$n3->restart;
is_not_used('two', 'without the library');

done_testing;
