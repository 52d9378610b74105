# A role cannot stop the node on which it issues DDL, or change a consensus table there alone: by the names in an ATTACH
# PARTITION that makes its parent local (src/features/ddl/origin/alter.c), or by lacking a privilege there (src/features/privileges/owner_privileges.c).
# Nor can it keep nodes from joining with the language of a trigger function (src/features/snapshot/functions.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\n");
my ($n1, $n2) = $c->nodes;
my %eve = (user => 'eve');
my $SETUP = 'CREATE ROLE eve LOGIN; CREATE SCHEMA a AUTHORIZATION eve; CREATE SCHEMA b AUTHORIZATION eve;'
  . ' CREATE TRUSTED LANGUAGE other HANDLER plpgsql_call_handler';
$_->sql($SETUP) for $c->nodes;
my $PARENT = '(id int) PARTITION BY RANGE (id)';
my ($blocker, $session) = map { $n1->session(%eve) } 1, 2;
$session->query('SET search_path = a, b');

$n1->sql($_, %eve) for "CREATE TABLE b.p $PARENT USING paxos", 'CREATE TABLE a.c (id int)', 'CREATE TABLE b.c (id int) USING paxos';
$blocker->query('BEGIN; DROP TABLE a.c');
$session->ask('ALTER TABLE b.p ATTACH PARTITION c DEFAULT');
$n1->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $session->{pid}", 'Lock');
$blocker->end;
like($session->answer, qr/40001/, "the partition's name comes to mean a consensus table");

$n1->sql($_, %eve) for "CREATE TABLE b.q $PARENT USING paxos", 'CREATE TABLE b.here (id int)';
$blocker->query('BEGIN; TABLE b.q');
$session->ask('ALTER TABLE q ATTACH PARTITION b.here DEFAULT');
$n1->poll_sql("SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $session->{pid} AND NOT granted)");
$n1->sql("CREATE TABLE a.q $PARENT USING paxos", %eve);
$blocker->end;
$session->answer;
is($n1->sql(q{SELECT count(*) FROM pg_inherits WHERE inhparent = 'a.q'::regclass}) . '|' . $n2->sql(q{SELECT to_regclass('a.q'), to_regclass('b.q')}),
	'1||b.q', "so does the parent's: the statement starts over, and makes that table local");

# The parent gets a partition while the statement waits for its lock.
for ([ 'b.shared', 'paxos', 'heap' ], [ 'b.own', 'heap', 'paxos' ])
{
	my ($parent, $its_method, $other) = @$_;
	$n1->sql($_, %eve) for "CREATE TABLE $parent $PARENT" . ($its_method eq 'paxos' ? ' USING paxos' : ''), "CREATE TABLE ${parent}_late (id int) USING $other";
	$blocker->query("BEGIN; ALTER TABLE $parent ALTER id SET DEFAULT 1; CREATE TABLE ${parent}_1 PARTITION OF $parent FOR VALUES FROM (1) TO (2)");
	$session->ask("ALTER TABLE $parent ATTACH PARTITION ${parent}_late DEFAULT");
	$n1->poll_sql("SELECT wait_event_type IN ('Lock', 'Extension') FROM pg_stat_activity WHERE pid = $session->{pid}");
	$blocker->end;
	like($session->answer, qr/0A000|40001/, "$parent does not change its kind once it has a partition");
	is($n1->sql("SELECT count(*) FROM ${parent}_1"), 0, 'which stays');
}

$n1->sql($_, %eve) for 'CREATE TABLE a.taken ()', 'CREATE TABLE a.checked (id int CONSTRAINT taken CHECK (id > 0)) USING paxos';
is($n1->try('ALTER TABLE a.checked DROP CONSTRAINT taken, ADD CONSTRAINT taken UNIQUE (id)', %eve)->{sqlstate},
	'42P07', 'dropping a check constraint frees no name of a relation');

$n1->sql($_, %eve) for 'CREATE TABLE a.m (v text); ALTER TABLE a.m ALTER v SET STORAGE EXTERNAL', "CREATE TABLE b.l $PARENT",
  'CREATE TABLE b.k (id int PRIMARY KEY, v int) USING paxos';
my $NEW_KEY = 'ALTER TABLE b.k DROP CONSTRAINT k_pkey, ADD PRIMARY KEY (v)';
for ([ USAGE => 'CREATE TABLE b.x (LIKE a.m INCLUDING STORAGE) USING paxos' ], [ CREATE => 'ALTER TABLE b.l ATTACH PARTITION b.c DEFAULT' ],
	[ CREATE => $NEW_KEY ])
{
	my ($privilege, $ddl) = @$_;
	$n1->sql("REVOKE $privilege ON SCHEMA b FROM eve", %eve);
	is($n1->try($ddl, %eve)->{sqlstate}, '42501', "without $privilege on the origin: $ddl");
	$n1->sql('GRANT ALL ON SCHEMA b TO eve');
}

$n2->sql('REVOKE CREATE ON SCHEMA b FROM eve', %eve);
is($n1->try($_, %eve)->{sqlstate}, '55000', "without CREATE on the other node: $_") for $NEW_KEY, 'ALTER TABLE b.k ADD s serial';
$n1->sql('REVOKE CREATE ON SCHEMA b FROM eve', %eve);
is($n1->try($NEW_KEY)->{sqlstate}, '00000', 'a superuser does not need the privilege of the owner');
$_->sql('GRANT ALL ON SCHEMA b TO eve') for $c->nodes;

$n1->sql(<<'SQL', %eve);
CREATE FUNCTION b.f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER g BEFORE INSERT ON b.c FOR EACH ROW EXECUTE FUNCTION b.f();
CREATE FUNCTION b.many() RETURNS SETOF trigger LANGUAGE plpgsql AS 'BEGIN END';
CREATE TRIGGER h AFTER DELETE ON b.c EXECUTE FUNCTION b.many()
SQL
$c->await_equal;
$_->sql(q{CREATE OR REPLACE FUNCTION b.f() RETURNS trigger LANGUAGE other AS ''}, %eve) for $c->nodes;
my $applied = $n1->sql('SELECT applied FROM paxos.status');
$n1->fill_log(100);
$c->cut_logs($applied, $n1, $n2);
my $new = $c->add_server;
$new->start;
$new->create_extension;
$new->sql($SETUP);
$n1->sql('SELECT paxos_add_member(' . $c->members($new) . ')');
ok($c->await_equal, 'a node joins');
is($new->try('INSERT INTO b.c VALUES (1)')->{sqlstate}, $n1->try('INSERT INTO b.c VALUES (1)')->{sqlstate}, 'it has the function in the other language');

done_testing();
