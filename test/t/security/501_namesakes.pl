# Replicated DDL names objects, and every node looks the names up again.  What another role has created under such
# a name on one node is never used in place of what the statement meant.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = 20s\n");
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');
my %other = (user => 'other');
my $all = "SET paxos.ddl = 'all';\n";

$_->sql(<<'END') for $c->nodes;
CREATE ROLE app LOGIN;
CREATE ROLE other LOGIN;
GRANT CREATE ON DATABASE postgres TO app, other;
GRANT CREATE ON SCHEMA public TO app, other;
END
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos', %app);

sub trigger_function
{
	my ($name, $value) = @_;
	return "CREATE FUNCTION $name() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v = ''$value''; RETURN NEW; END';";
}

# Node 3 must stop with this message, and continue after the repair.
sub stops
{
	my ($from, $message, $repair, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	PaxosCluster::poll('node 3 stops or catches up', sub {
		return $n3->sql("SELECT applied >= $applied FROM paxos.status") eq 't' || join('', $n3->log_since($from)) =~ $message;
	});
	ok(join('', $n3->log_since($from)) =~ $message, $name) and $n3->sql($repair);
	$c->await_equal;
	return;
}

# Runs the statement while node 3 cannot be asked in advance.
sub unasked
{
	my ($sql, %opt) = @_;
	$n3->stop;
	$n1->poll_sql('SELECT true FROM paxos_barrier()');
	$n1->sql($sql, %opt);
	my $from = $n3->log_size;
	$n3->start;
	return $from;
}

# ---- trigger functions ----

$n3->sql(trigger_function('stamp', 'planted') . trigger_function('definer', 'planted'), %other);
$n1->sql(trigger_function('stamp', 'meant'), %app);
my $trigger = 'CREATE TRIGGER stamp BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION stamp()';
$n1->fails($trigger, '55000', qr/local function public\.stamp\(\) blocks replication/, 'CREATE TRIGGER is refused', %app);
$n1->sql('DROP TRIGGER IF EXISTS stamp ON t', %app);
stops(unasked($trigger, %app), qr/must be owner of function public\.stamp\(\)/,
	'DROP FUNCTION stamp()', 'a node that was not asked does not use the function');
is($n3->sql('INSERT INTO t VALUES (1) RETURNING v'), 'meant', 'and gets the right one');

# This function is not sent along with the trigger.
$_->sql(trigger_function('definer', 'meant') . 'ALTER FUNCTION definer() SECURITY DEFINER') for $n1, $n2;
stops(unasked('CREATE TRIGGER definer BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION definer()', %app),
	qr/local function public\.definer\(\) blocks replication/,
	'DROP FUNCTION definer();' . trigger_function('definer', 'meant') . 'ALTER FUNCTION definer() SECURITY DEFINER', 'nor in place of one that must exist already');

$n1->sql(trigger_function('audit', 'meant'), %app);
$n2->sql(trigger_function('audit', 'meant'), %app);
is($n1->try('CREATE TRIGGER audit AFTER DELETE ON t FOR EACH ROW EXECUTE FUNCTION audit()', %app)->{err}, '',
	'a function of the same owner is used');

# ---- a better match for a call ----

$n1->sql("${all}CREATE FUNCTION label(anyelement) RETURNS text LANGUAGE sql AS 'SELECT ''meant'''", %app);
$n1->sql('CREATE TABLE u (id int PRIMARY KEY, v text) USING paxos', %app);
for (
	[ 'a default', 'ALTER TABLE u ALTER v SET DEFAULT label(1)' ],
	[ 'a policy', 'CREATE POLICY p ON u USING (label(id) = v)' ],
	[ 'a view', 'CREATE VIEW labels AS SELECT label(id) FROM u' ],
	[ 'a domain', 'CREATE DOMAIN labeled AS text DEFAULT label(1)' ],
	[ 'a function', 'CREATE FUNCTION first_label() RETURNS text RETURN label(1)' ])
{
	my ($what, $sql) = @$_;
	$n3->sql("CREATE OR REPLACE FUNCTION label(int) RETURNS text LANGUAGE sql AS 'SELECT ''planted'''", %other);
	my $from = $n3->log_size;
	$n1->sql($all . $sql, %app);
	stops($from, qr/function public\.label\(integer\) of this node belongs to role "other"/,
		'DROP FUNCTION label(int)', "$what does not call another role's overload");
}
is($n3->sql('INSERT INTO u VALUES (1) RETURNING v'), 'meant', 'the right function is called');

# ---- objects that would be taken over, with their privileges and rules ----

$n3->sql('CREATE VIEW secrets AS SELECT 1 AS id; GRANT SELECT ON secrets TO PUBLIC', %other);
$n1->fails("${all}CREATE OR REPLACE VIEW secrets AS SELECT id FROM t", '55000', qr/belongs to role "other"/,
	"a superuser's CREATE OR REPLACE does not take over another role's view");

$n3->sql('CREATE SCHEMA empty; GRANT ALL ON SCHEMA empty TO PUBLIC', %other);
$n1->sql("${all}CREATE SCHEMA empty");
is($n3->sql_after_barrier("SELECT has_schema_privilege('other', 'empty', 'CREATE')"), 'f', 'an empty schema leaves no privileges behind');

# The owner of a schema can drop everything in it, on all nodes.
$_->sql('CREATE SCHEMA books') for $n1, $n2;
$n3->sql('CREATE SCHEMA books', %other);
$n1->fails($all . $_, '55000', qr/schema "books" .*belongs to role "other"/, "refused in another role's schema: $_")
  for 'CREATE TABLE books.ledger (id int PRIMARY KEY) USING paxos', 'CREATE TYPE books.side AS ENUM ()',
  'ALTER FUNCTION first_label() SET SCHEMA books';
$n3->sql('DROP SCHEMA books; CREATE SCHEMA books');

# ---- snapshots ----

$n1->sql('CREATE TABLE books.ledger (id int PRIMARY KEY) USING paxos');
$n1->sql("${all}CREATE VIEW one AS SELECT 1 AS one");
my $new = $c->add_server;
$new->start;
$new->create_extension;
$new->sql('CREATE ROLE app; CREATE ROLE other LOGIN; GRANT CREATE ON DATABASE postgres TO other; GRANT CREATE ON SCHEMA public TO other');
$new->sql(trigger_function('stamp', 'meant') . <<'END', %other);
CREATE VIEW one AS SELECT 1 AS one;
CREATE SCHEMA books;
CREATE FUNCTION label(int) RETURNS text LANGUAGE sql AS 'SELECT ''planted''';
END
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
my %planted = ('VIEW one' => qr/view public\.one/, 'SCHEMA books' => qr/schema books/,
	'FUNCTION label(int)' => qr/function public\.label\(integer\)/, 'FUNCTION stamp()' => qr/function public\.stamp\(\)/);
PaxosCluster::poll('the snapshot is loaded', sub {
	my $log = join '', $new->log_since(0);
	for (grep { $log =~ /$planted{$_} of this node belongs to role "other"/ } keys %planted)
	{
		$new->sql("DROP $_");
		delete $planted{$_};
	}
	return $new->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded';
}, 120);
is(join(', ', sort keys %planted), '', "a snapshot uses none of another role's objects");
is($new->sql('SELECT label FROM labels'), 'meant', 'and loads when they are gone');

done_testing();
