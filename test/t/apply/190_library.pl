# A rolling upgrade of the operating system, with a C library that orders text otherwise: the
# upgraded node says so and serves nobody.  It applies what does not depend on that order, and the rest
# when its indexes have been rebuilt (src/formats/tables/library.c).  Another definition of a locale
# stands for the new library, and a version written down by hand for that of the old one.
# Rows that differ for whatever reason are found and repaired in 052_divergence.pl.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# Where "z" comes before "t", and where it does not.
my $locale = 'ordered.UTF-8';
my %library = (old => 'en_US', new => 'et_EE');
for my $which (keys %library)
{
	my $dir = "$ENV{PAXOS_WORK}/$which-library-$$";
	mkdir $dir or die "$dir: $!\n";
	system("localedef -c -i $library{$which} -f UTF-8 '$dir/$locale' >'$dir/log' 2>&1");
	-e "$dir/$locale/LC_COLLATE" or die "cannot make a locale: " . PaxosCluster::Node::slurp("$dir/log") . "\n";
	$library{$which} = $dir;
}
$ENV{LOCPATH} = $library{old};
my $c = PaxosCluster->new(nodes => 3, initdb => ["--locale=$locale"]);
my $leader = $c->await_followers;
my ($by_call, $by_hand) = grep { $_ != $leader } $c->nodes;
$leader->sql("CREATE TABLE guest (name text PRIMARY KEY, n int NOT NULL) USING paxos");
$leader->sql("CREATE TABLE seat (id int PRIMARY KEY, holder text) USING paxos");
$leader->sql("CREATE INDEX taken ON seat (id) WHERE holder <> 'nobody'");    # equality is no order
$leader->sql("INSERT INTO guest SELECT name || i, 0 FROM unnest(ARRAY['tom', 'una', 'zoe']) name, generate_series(1, 500) i");
$c->await_equal;

# How many are found by their names through the index.
my $found = "SET enable_seqscan = off; SET enable_bitmapscan = off;
	SELECT count((SELECT n FROM guest WHERE name = w || i)) FROM unnest(ARRAY['tom', 'una', 'zoe']) w, generate_series(1, 500) i";

sub written_by_old_library
{
	my ($n) = @_;
	$n->sql("SET allow_system_table_mods = on; UPDATE pg_database SET datcollversion = '1.0' WHERE datname = 'postgres'");
}

sub upgrade
{
	my ($n) = @_;
	written_by_old_library($n);
	is($n->sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS"), 0, 'node ' . $n->id . ': it is looked at when the server starts');
	$n->stop;
	local $ENV{LOCPATH} = $library{new};
	$n->start;
}

# ---- a new server with the new system joins ---------------------------------------------------
written_by_old_library($_) for $c->nodes;
{
	local $ENV{LOCPATH} = $library{new};
	my $newcomer = $c->add_server;
	$newcomer->start;
	$newcomer->create_extension;
	$leader->sql("SELECT paxos_add_member('" . $newcomer->member_conninfo . "', 'new')");
	$newcomer->poll_sql("SELECT voter FROM paxos.members WHERE self");
	is($newcomer->sql_after_barrier($found), 1500, 'a newcomer with another version builds its indexes in its own order');
	is($newcomer->sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS"), 0, 'and has no alarm');
}

# ---- the others are upgraded one by one ---------------------------------------------------------
$leader->sql("CREATE TABLE note (doc jsonb PRIMARY KEY) USING paxos");    # its strings have the default collation
$leader->sql("CREATE TABLE wing (name text PRIMARY KEY) PARTITION BY RANGE (name) USING paxos");
$leader->sql("CREATE TABLE wing_a PARTITION OF wing FOR VALUES FROM (MINVALUE) TO ('t')");
$leader->sql("CREATE TABLE wing_b PARTITION OF wing FOR VALUES FROM ('t') TO (MAXVALUE)");
$leader->sql("INSERT INTO wing VALUES ('ann'), ('tom'), ('zoe')");
$c->await_equal;
my $round = 0;
my @inspect = (options => '-c paxos.closed=off');
for my $n ($by_call, $by_hand, $c->node($leader->id))
{
	my $id = 'node ' . $n->id;
	upgrade($n);
	$leader = $c->await_leader;
	my ($other) = grep { $_ != $n } $c->nodes;
	$round++;
	$n->poll_sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'library changed'", 1);
	like($n->sql("SELECT detail, hint FROM paxos.alarms WHERE alarm = 'library changed'"),
		qr/version 1\.0 of its collation, the system has .*: guest, note, wing, wing_a, wing_b\|.*CALL paxos_rebuild_text\(\)/, "$id: the alarm names the table and the remedy");
	$n->fails($found, '57P03', qr/closed on this server.*indexes may be out of order/s, "$id does not serve");
	cmp_ok($n->sql($found, @inspect), '<', 1500, "$id: by the index some rows are not found");

	$other->sql("INSERT INTO seat VALUES ($round, 'tom$round')");
	$n->poll_sql("SET paxos.closed = off; SELECT count(*) FROM seat", $round);
	pass("$id goes on with a table that orders no text");
	$n->fails($_, '55000', qr/indexes of table "guest" may be out of order.*paxos_rebuild_text/s, "$id: its own sessions may not: $_", @inspect)
	  for "INSERT INTO guest VALUES ('tom1', 1)", "BEGIN; INSERT INTO guest VALUES ('tom1', 1)", "SELECT paxos_delete_if('guest', '{\"name\": \"tom1\"}', '{}')";
	is($other->sql("UPDATE guest SET n = $round WHERE name = 'zoe250' RETURNING n"), $round, 'the others can');
	$n->poll_sql("SELECT stuck AND stuck_why ~ 'may be out of order.*paxos_rebuild_text' FROM paxos.status");
	is($n->sql("SET paxos.read_consistency = local; SELECT count(*) FROM guest WHERE n = $round", @inspect), 0, "$id applies nothing to it");
	my $chosen = $other->sql("SELECT chosen FROM paxos.status");
	$n->poll_sql("SELECT chosen >= $chosen FROM paxos.status");
	pass("$id votes");

	if ($n == $by_hand)
	{
		$n->sql("REINDEX DATABASE postgres");
		is($n->sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'library changed'"), 1, "$id: indexes alone do not say that all is done");
		$n->sql("ALTER DATABASE postgres REFRESH COLLATION VERSION");
	}
	else
	{
		$n->fails("BEGIN; CALL paxos_rebuild_text()", '25001', qr/transaction block/, 'not in a transaction block') if $n == $by_call;
		$n->fails("SET ROLE pg_monitor; CALL paxos_rebuild_text()", '42501', qr/denied/, 'not for everybody') if $n == $by_call;
		$n->sql("CALL paxos_rebuild_text()");
	}
	$n->poll_sql("SELECT count(*) FROM paxos.alarms", 0);
	$c->await_equal;
	is($n->sql("SELECT n FROM guest WHERE name = 'zoe250'"), $round, "$id goes on by itself when that is done");
	is($n->sql($found), 1500, 'and finds every row');
	$n->sql("INSERT INTO guest VALUES ('new$round', 0)");
}
$c->same_everywhere("SELECT * FROM guest ORDER BY name COLLATE \"C\"", 'all have the same rows');
is($leader->sql("SELECT count(*) FROM paxos_verify('guest') WHERE agrees"), 4, 'and say so');

# Between "t" and the end there is no "zoe" any more.
$leader->sql("UPDATE wing SET name = name");
is($c->same_everywhere("SELECT string_agg(name, ' ' ORDER BY name COLLATE \"C\") FROM wing_a", 'the same everywhere'), 'ann zoe', 'an UPDATE of all rows moves them to the partition they belong to now');

unlike($leader->try("CALL paxos_rebuild_text()")->{err}, qr/ERROR|version/, 'the call can be repeated');

# ---- nothing depends on the order of text ----------------------------------------------------------
$leader->sql("DROP TABLE guest, note");
$leader->sql("DROP TABLE wing");
$c->await_equal;
upgrade($by_call);
$by_call->poll_sql("SELECT detail ~ 'no consensus table depends on it' FROM paxos.alarms");
$c->await_leader->sql("INSERT INTO seat VALUES (100, 'una')");
$c->await_equal;
is($by_call->sql("SELECT string_agg(alarm, ',') FROM paxos.alarms"), 'library changed', 'a node without such tables says so and goes on');
is($by_call->sql('SELECT holder FROM seat WHERE id = 100'), 'una', '... serving');
system('rm', '-rf', values %library) if Test::More->builder->is_passing;
done_testing;
