# Every node looks up the functions of a trigger again.  It uses neither another role's overload in the WHEN clause, nor
# a superuser's function that the role could not have used there (src/features/ddl/bindings/binding.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = 20s\n");
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');
my $all = "SET paxos.ddl = 'all';\n";
my $roles = <<'END';
CREATE ROLE app LOGIN; CREATE ROLE other LOGIN;
GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app, other;
END
my $body = q{RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN NEW; END';};
my $overload = 'CREATE FUNCTION wanted(int) RETURNS bool RETURN true';
my $closed = "CREATE FUNCTION closed() $body REVOKE ALL ON FUNCTION closed() FROM PUBLIC;";

$_->sql($roles) for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos', %app);
$n1->sql("$all CREATE FUNCTION fire() $body CREATE FUNCTION wanted(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT false'", %app);
$c->await_equal;

# Node 3 is not asked in advance.  It must stop with this message, and continue after the repair.
sub stops
{
	my ($sql, $message, $repair, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n3->stop;
	$n1->poll_sql('SELECT true FROM paxos_barrier()');
	$n1->sql($all . $sql, %app);
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	my $from = $n3->log_size;
	$n3->start;
	PaxosCluster::poll('node 3 stops or catches up', sub {
		return $n3->sql("SELECT applied >= $applied FROM paxos.status") eq 't' || join('', $n3->log_since($from)) =~ $message;
	});
	ok(join('', $n3->log_since($from)) =~ $message, $name) and $n3->sql($repair);
	$c->await_equal;
	return;
}

# ---- WHEN ----

$n3->sql($overload, user => 'other');
stops('CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW WHEN (wanted(NEW.id)) EXECUTE FUNCTION fire()',
	qr/wanted\(integer\) of this node belongs to role "other"/, 'DROP FUNCTION wanted(int)', "a trigger does not call another role's overload");

# ---- a superuser's function of the same name ----

$n1->sql("CREATE FUNCTION closed() $body", %app);
$n3->sql($closed);
my $trigger = 'CREATE TRIGGER closed BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION closed()';
$n1->fails($trigger, '55000', qr/local function public\.closed\(\) blocks replication/, 'the advance check objects', %app);
stops($trigger, qr/must be owner of function public\.closed\(\)/, 'DROP FUNCTION closed()', 'and so does the slot');

# ---- snapshots ----

my $new = $c->add_server;
$new->start;
$new->create_extension;
$new->sql($roles);
$new->sql($overload, user => 'other');
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
my %planted = ('wanted(int)' => qr/wanted\(integer\) of this node belongs to role "other"/);
PaxosCluster::poll('the snapshot is loaded', sub {
	my $log = join '', $new->log_since(0);
	for (grep { $log =~ $planted{$_} } keys %planted)
	{
		$new->sql("DROP FUNCTION $_");
		delete $planted{$_};
	}
	return $new->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded';
}, 120);
is(join(', ', sort keys %planted), '', 'a snapshot does not use the overload');

done_testing();
