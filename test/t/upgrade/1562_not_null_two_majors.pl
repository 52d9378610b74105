# Nodes with PostgreSQL 18 get definitions from one on which NOT NULL is only a flag.  Their constraints are the same whenever
# they have joined, and none stops a command (ddl/apply/not_null_older.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosNotNull;
use Test::More;

my $other = $ENV{PAXOS_OTHER_BINDIR} // '';
my ($here, $there) = map { -x "$_/postgres" && qx('$_/postgres' --version) =~ /\) (\d+)/ ? $1 : 0 } $PaxosCluster::BINDIR, $other;
plan skip_all => 'needs PostgreSQL 18 and an older one (scripts/versions gets them)' if !$there || ($here >= 18) == ($there >= 18);
my ($old, $new) = $here < $there ? (undef, $other) : ($other, undef);

my $c = PaxosCluster->new(nodes => 1, builds => [$old]);
my ($first) = $c->nodes;

sub join_cluster
{
	my $n = $c->add_server(builds => [ ($new) x 3 ]);
	$n->start;
	$n->create_extension;
	$first->sql("SELECT paxos_add_member('" . $n->member_conninfo . "')");
	$n->poll_sql("SELECT state = 'member' AND voter FROM paxos.status");
	return $n;
}

$first->sql('SELECT paxos_replicate_database()');
$first->sql(<<'SQL');
CREATE TABLE former (id serial, a int NOT NULL, b int NOT NULL, c int, d int NOT NULL);
ALTER TABLE former ADD CONSTRAINT former_a_not_null CHECK (a > 0) NOT VALID;
CREATE TABLE child () INHERITS (former);
CREATE TABLE log (day int NOT NULL) PARTITION BY LIST (day);
CREATE TABLE log_1 PARTITION OF log FOR VALUES IN (1);
CREATE DOMAIN old_code AS int NOT NULL;
SQL
my $early = join_cluster();
$first->sql(<<'SQL');
ALTER TABLE former RENAME TO parent;
ALTER TABLE parent RENAME a TO z;
CREATE TABLE grandchild () INHERITS (child);
ALTER TABLE child ALTER b DROP NOT NULL;
ALTER TABLE parent ALTER b SET NOT NULL;
ALTER TABLE ONLY parent ALTER c SET NOT NULL;
ALTER TABLE ONLY child ALTER d DROP NOT NULL;
ALTER TABLE parent ALTER d DROP NOT NULL;
ALTER TABLE log ADD CONSTRAINT log_day_not_null CHECK (day > 0);
CREATE TABLE log_2 PARTITION OF log FOR VALUES IN (2);
ALTER DOMAIN old_code RENAME TO code;
ALTER TABLE parent ADD k int;
ALTER TABLE ONLY parent ADD PRIMARY KEY (k);
ALTER TABLE log ADD hour int;
ALTER TABLE log_1 ALTER hour SET NOT NULL;
ALTER TABLE log_2 ALTER hour SET NOT NULL;
ALTER TABLE ONLY log ALTER hour SET NOT NULL;
SQL
$first->fails("ALTER TABLE child $_", '55000', qr/only some members/, "$_ waits for the upgrade") for 'INHERIT log', 'ADD PRIMARY KEY USING INDEX i';
my $late = join_cluster();
$c->same_everywhere(q{SELECT attrelid::regclass::text, attname FROM pg_attribute JOIN paxos.tables ON relid = attrelid WHERE attnotnull ORDER BY 1, 2},
	'the same columns are NOT NULL');

my $domain = $here + $there < 35 ? 'code_not_null' : 'old_code_not_null';
my @expected = split /\n/, <<"TEXT";
child parent_b_not_null NOT NULL b 1
child parent_id_not_null NOT NULL id 1
child parent_z_not_null NOT NULL z 1
code $domain NOT NULL local
grandchild parent_b_not_null NOT NULL b 1
grandchild parent_id_not_null NOT NULL id 1
grandchild parent_z_not_null NOT NULL z 1
log log_day_not_null1 NOT NULL day local
log log_hour_not_null NOT NULL hour local
log_1 log_day_not_null1 NOT NULL day 1
log_1 log_hour_not_null NOT NULL hour 1
log_2 log_day_not_null1 NOT NULL day 1
log_2 log_hour_not_null NOT NULL hour 1
parent parent_b_not_null NOT NULL b local
parent parent_c_not_null NOT NULL c NO INHERIT local
parent parent_id_not_null NOT NULL id local
parent parent_k_not_null NOT NULL k NO INHERIT local
parent parent_z_not_null NOT NULL z local
TEXT
is_deeply(PaxosNotNull::listing($early), \@expected, 'the constraints of a node that has applied the commands');
is_deeply(PaxosNotNull::listing($late), \@expected, '... and of one that has loaded a snapshot');

$late->sql("SELECT paxos_remove_member('node1')");
$late->poll_sql('SELECT count(*) = 2 FROM paxos.members');
$first->stop;
$late->sql('ALTER TABLE parent DROP CONSTRAINT parent_b_not_null');
is($c->same_everywhere(q{SELECT count(*) FROM pg_constraint WHERE conname = 'parent_b_not_null'}, 'after the upgrade'), 0,
	'... children lose a constraint with their parent');
done_testing;
