# What another node lacks to carry out a statement is said where it is issued,
# before anything is sent (ddl/origin/members.c): no learner gets stuck.  A node
# that is down, silent or full is not asked, and does not make DDL impossible.
#
# Fails without each of these:
#	a member that is behind is waited for before it is asked (paxos.caught_up)
#	all members are asked before one of them has answered (ask_at_once)
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_connections = 60\npaxos.election_timeout = '20s'\npaxos.connect_timeout = '5s'");
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my %names = split /[|\n]/, $n1->sql("SELECT node_id, name FROM paxos.members");

# Refused, naming the node; nothing was sent; nobody is stuck, and the log goes on.
my $puts = 0;
sub refused
{
	my ($at, $node, $sql, $why, $test) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $before = $c->await_equal;
	my $r = $at->try($sql);
	is($r->{sqlstate}, '55000', "$test: refused");
	like($r->{err}, qr/node "\Q$names{$node->{number}}\E" could not execute the statement: $why/, 'it is said which node and why');
	like($r->{err}, qr/Nothing has been sent.*Create the missing object on that node/s, 'and what to do');
	is($c->await_equal, $before, 'nothing was sent');
	$puts++;
	is($at->sql("SELECT applied FROM paxos_kv_put('after', '$puts')"), 't', 'the cluster goes on');
	is($c->same_everywhere("SELECT value, (SELECT stuck FROM paxos.status) FROM paxos.kv WHERE key = 'after'", 'on every node'), "$puts|f", 'nobody is stuck');
}

# ---- schema, role, privileges --------------------------------------------------------
my $make = "CREATE TABLE place.t (id int PRIMARY KEY, u int CONSTRAINT single UNIQUE) USING paxos";
$_->sql("CREATE SCHEMA place") for $n1, $n2;
refused($n1, $n3, $make, qr/schema "place" does not exist/, 'no schema');
$n3->sql("CREATE SCHEMA place");

$_->sql("CREATE ROLE keeper") for $n1, $n3;
$_->sql("GRANT ALL ON SCHEMA place TO keeper") for $n1, $n3;
my $kept = "SET ROLE keeper; $make";
refused($n3, $n2, $kept, qr/role "keeper" does not exist/, 'no role');
$n2->sql("CREATE ROLE keeper");
refused($n1, $n2, $kept, qr/role "keeper" has no USAGE privilege on schema "place"/, 'no right to use the schema');
$n2->sql("GRANT USAGE ON SCHEMA place TO keeper");
refused($n1, $n2, $kept, qr/role "keeper" has no CREATE privilege on schema "place"/, 'no right to create in it');
$n2->sql("GRANT CREATE ON SCHEMA place TO keeper");

# ---- in the way -------------------------------------------------------------------------
$n2->sql("CREATE TABLE place.t (id int)");
refused($n1, $n2, $kept, qr/relation "t" already exists in schema "place" on that node/, 'a local table');
$n2->sql("DROP TABLE place.t; CREATE TYPE place.t AS ENUM ('x')");
refused($n1, $n2, $kept, qr/type "t" already exists in schema "\w+" on that node/, 'a type');
$n2->sql("DROP TYPE place.t; CREATE SEQUENCE place.single");
refused($n1, $n2, $kept, qr/relation "single" already exists in schema "\w+" on that node/, 'a sequence with the name of a key');
$n2->sql("DROP SEQUENCE place.single");
$n1->sql("CREATE SCHEMA two");
my $r = $n1->try("CREATE TABLE two.t (id int PRIMARY KEY) USING paxos");
like($r->{err}, qr/could not execute.*cannot execute it either/s, 'all nodes that lack something are named');
$n1->sql($kept);
$c->same_everywhere("SELECT tableowner FROM pg_tables WHERE schemaname = 'place' AND tablename = 't'", 'with all in place it is created');

# The array type of a local type gives way at the slot, and so is not in the way.
$n2->sql("CREATE TYPE place.a AS ENUM ('x')");
$n1->sql("CREATE TABLE place._a (id int PRIMARY KEY) USING paxos");
is($c->same_everywhere("SELECT count(*) FROM paxos.tables JOIN pg_class c ON c.oid = relid WHERE relname = '_a'", 'a table with the name of an array type'), 1, 'is created');

# Indexes: where the table is on that node, whatever its schema is called there.
$n3->sql("ALTER SCHEMA place RENAME TO elsewhere");
$n3->sql("CREATE TABLE elsewhere.on_u (id int)");
refused($n1, $n3, "CREATE INDEX on_u ON place.t (u)", qr/relation "on_u" already exists in schema "elsewhere" on that node/, 'the name of an index');
$n3->sql("DROP TABLE elsewhere.on_u; REVOKE CREATE ON SCHEMA elsewhere FROM keeper");
refused($n1, $n3, "CREATE INDEX on_u ON place.t (u)", qr/role "keeper" has no CREATE privilege on schema "elsewhere"/, 'the owner of the table');
$n3->sql("GRANT CREATE ON SCHEMA elsewhere TO keeper");
$n1->sql("CREATE INDEX on_u ON place.t (u)");
$c->same_everywhere("SELECT count(*) FROM pg_indexes WHERE indexname = 'on_u'", 'then it is created');

# What the log decides is its own affair.
$n2->fails("SET ROLE keeper; $make", '42P07', qr/already exists/, 'a consensus table of that name is no matter of one node');
$n2->sql("CREATE TABLE IF NOT EXISTS public.again (id int PRIMARY KEY) USING paxos");
$c->await_equal;
$n3->sql("CREATE TABLE IF NOT EXISTS public.again (id int PRIMARY KEY) USING paxos");
$n3->sql("DROP TABLE public.again");
$n3->sql("ALTER SCHEMA elsewhere RENAME TO place");

# ---- who may ask -------------------------------------------------------------------------
my $cluster = $n1->sql("SELECT cluster_id FROM paxos.node");
my $question = "SELECT paxos.check_statement('$cluster', $PaxosCluster::PROTOCOL, 2, 'place', 'keeper', NULL, '{new}')";
is($n1->sql("$question IS NULL"), 't', 'a member is answered');
$n1->fails("SET ROLE keeper; $question", '42501', qr/permission denied/, 'only peers may ask');
$n1->fails($question =~ s/, 2, 'place'/, 0, 'place'/r, '55000', qr/node 0 is not a member/, 'no stranger is answered');
$n1->fails($question =~ s/\d+, 2, 'place'/99, 2, 'place'/r, '0A000', qr/protocol version/, 'nor one of another version');
$n1->fails($question =~ s/\{new\}/{}/r, '2202E', qr/one-dimensional/, 'a question without a name');

# ---- behind -------------------------------------------------------------------------------
# A member that has not heard of what has just been made is waited for, and else not asked.  DDL waits an election
# timeout for it to confirm.
sub election_timeout
{
	my ($time) = @_;
	for my $n ($c->alive) { $n->conf("paxos.election_timeout = '$time'"); $n->reload; }
	$_->poll_sql('SHOW paxos.election_timeout', $time) for $c->alive;
	return;
}
election_timeout('2s');

# Another session would wait for the DDL that its node lacks.
my ($look2, $look3) = map { $_->session } $n2, $n3;
$_->query('SET paxos.read_consistency = local') for $look2, $look3;
my $waits = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'paxos_ext check' AND wait_event_type = 'Extension'";
$c->await_equal;
for my $case ([ "CREATE SCHEMA young", "CREATE TABLE young.t (id int PRIMARY KEY) USING paxos" ],
	[ "CREATE TABLE young.u (id int PRIMARY KEY) USING paxos", "CREATE VIEW young.v AS SELECT * FROM young.u" ])
{
	my ($first, $second) = @$case;
	my $learner = $n3->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	$n1->sql("SET paxos.ddl = 'all'; $first");
	my $h = $n1->start_sql($second);
	PaxosCluster::poll('the member is asked', sub { $look3->query($waits) == 1 });
	kill 'CONT', $learner;
	is($n1->finish_sql($h)->{err}, '', "$first, on its way to a member: $second");
	$c->await_equal;
}
my $learner = $n3->worker_pid('learner');
PaxosCluster::stand_still($learner);
$n1->sql("CREATE TABLE young.w (id int PRIMARY KEY) USING paxos");
my $young = $n1->try("CREATE VIEW young.x AS SELECT * FROM young.w");
kill 'CONT', $learner;
is($young->{err}, '', 'a member that stays behind is not asked');
$c->await_equal;
$n1->sql("DROP VIEW young.x, young.v; DROP TABLE young.t, young.u, young.w");

# ---- all at the same time --------------------------------------------------------------------
# Both others are behind, and wait at the same time until they are not.
$n1->conf("paxos.connect_timeout = '1min'");
$n1->reload;
$n1->poll_sql('SHOW paxos.connect_timeout', '1min');
my @learners = map { $_->worker_pid('learner') } $n2, $n3;
PaxosCluster::stand_still(@learners);
$n1->sql("SET paxos.ddl = 'all'; CREATE SCHEMA once");
my $asking = $n1->start_sql('CREATE TABLE once.t (id int PRIMARY KEY) USING paxos');
PaxosCluster::poll('both are asked', sub { ($look2->query($waits) && $look3->query($waits)) || !$n1->running_sql($asking) });
ok($n1->running_sql($asking), 'both are asked before one of them has answered');
kill 'CONT', @learners;
is($n1->finish_sql($asking)->{err}, '', 'and the table is made');
$_->close for $look2, $look3;
$c->await_equal;
$n1->conf("paxos.connect_timeout = '5s'");
$n1->reload;

# ---- full, silent, down -------------------------------------------------------------------
# Connections are closed on every path.
for my $n ($c->nodes)
{
	$n->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'paxos_ext check'", 0);
}
pass('no connection is left');

# It takes no further connection of that role.
$n1->sql("CREATE SCHEMA crowd");
$n2->sql("CREATE SCHEMA crowd");
$n3->sql("ALTER ROLE node NOLOGIN");
$n1->sql("CREATE TABLE crowd.t (id int PRIMARY KEY) USING paxos");
$n3->poll_sql("SELECT stuck AND stuck_why LIKE '%schema \"crowd\" does not exist%' FROM paxos.status");
pass('a node that takes no further connection is not asked');
$n3->sql("ALTER ROLE node LOGIN; CREATE SCHEMA crowd");
$c->same_everywhere("SELECT count(*) FROM crowd.t", 'and follows when it has what it lacked');

# Silent: the machine answers, no process does.  It is waited for only until it is unfit.
election_timeout('20s');
my ($silent) = grep { $_ != $n1 && $_ != $c->leader } $c->nodes;
$silent->sigstop;
my $s = $n1->session;
$s->ask("CREATE TABLE interrupted (id int PRIMARY KEY) USING paxos");
$n1->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $s->{pid} AND wait_event IN ('PaxosNodeConnect', 'Extension')", 1);
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'the wait for it can be cancelled');
election_timeout('2s');
$n1->sql("CREATE TABLE while_silent (id int PRIMARY KEY) USING paxos");
pass('with a silent node DDL goes on');
$silent->sigcont;
is($c->same_everywhere("SELECT count(*) FROM pg_class WHERE relname = 'interrupted'", 'the same everywhere'), 0, 'and nothing was sent');

# Down: said later, by that node alone.
$_->sql("CREATE SCHEMA late") for $n1, $n2;
$n3->stop;
$c->await_leader;
$n1->sql("CREATE TABLE late.t (id int PRIMARY KEY) USING paxos");
is($n2->sql_after_barrier("SELECT count(*) FROM late.t"), 0, 'with one of three nodes down DDL goes on');
$n1->sql("CREATE SCHEMA later");
$r = $n1->try("CREATE TABLE later.t (id int PRIMARY KEY) USING paxos");
like($r->{err}, qr/node "\Q$names{$n2->id}\E" could not.*schema "later"/, 'the one that is there is asked');
$n3->start;
$n3->poll_sql("SELECT stuck AND stuck_why LIKE '%schema \"late\" does not exist%' FROM paxos.status");
$n3->sql("CREATE SCHEMA late");
$c->same_everywhere("SELECT count(*) FROM late.t", 'it comes back, says what it lacks, and follows');

done_testing;
