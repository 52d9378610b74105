# A command's tables can have the same name in different schemas.  The owner of one of these schemas does not get
# another role's table dropped or altered by renaming the schema on one node.
#
# Fails without PAXOS_OPTION_SCHEMAS, if the check for a second candidate in paxos_alter_table_named() or that in
# paxos_fkey_apply_clause() is missing, too.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %tenant = (user => 'tenant');

$_->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant; CREATE SCHEMA mine AUTHORIZATION tenant') for $n1, $n2;
$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos',
  'CREATE TABLE mine.t PARTITION OF t FOR VALUES IN (1)', 'CREATE TABLE others PARTITION OF t DEFAULT',
  'ALTER TABLE mine.t OWNER TO tenant', 'INSERT INTO t VALUES (1), (2)';
$c->await_equal;

$n1->sql('ALTER SCHEMA mine RENAME TO renamed', %tenant);
$n1->sql('DROP TABLE renamed.t', %tenant);
my $applied = $n1->sql('SELECT paxos_barrier()');
$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
is($n2->sql(q{SELECT count(*) FROM pg_class WHERE relname = 'others'}), 1, 'the parent and its other partition stay');

$n2->sql('ALTER SCHEMA mine RENAME TO renamed');
$c->await_equal;
is($n2->try('SELECT * FROM t')->{out}, 2, 'with equal names, the node drops the partition');

# ---- the tenant owns the schema of a table that it may only refer to, and exchanges its name on node 2 ----

$_->sql('CREATE SCHEMA a; CREATE SCHEMA b', %tenant) for $n1, $n2;
$n1->sql('CREATE TABLE b.u (id int PRIMARY KEY) USING paxos; GRANT REFERENCES ON b.u TO tenant');
$n1->sql('CREATE TABLE a.u (id int PRIMARY KEY) USING paxos', %tenant);
$c->await_equal;

my $swap = 'ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA aside RENAME TO b';
$n2->sql($swap, %tenant);
$n1->sql('ALTER TABLE a.u ALTER id SET DEFAULT 1, ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES b.u ON DELETE CASCADE', %tenant);
$applied = $n1->sql('SELECT paxos_barrier()');
$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
$n2->sql($swap, %tenant);
$c->await_equal;
is($n2->sql(q{SELECT conrelid::regclass || ' ' || confrelid::regclass FROM pg_constraint WHERE conname = 'k'}),
	'a.u b.u', "a foreign key is not added to the other role's table");

done_testing;
