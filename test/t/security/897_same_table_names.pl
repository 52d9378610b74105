# A command's tables can have the same name in different schemas.  No other role's table is
# dropped or altered if one of these schemas has been renamed on one node.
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

$n1->sql('ALTER SCHEMA mine RENAME TO renamed');
$n1->sql('DROP TABLE renamed.t', %tenant);
my $applied = $n1->sql('SELECT paxos_barrier()');
$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
is($n2->sql(q{SELECT count(*) FROM pg_class WHERE relname = 'others'}), 1, 'the parent and its other partition stay');

$n2->sql('ALTER SCHEMA mine RENAME TO renamed');
$c->await_equal;
is($n2->try('SELECT * FROM t')->{out}, 2, 'with equal names, the node drops the partition');

# ---- the tenant may only refer to a table, whose schema has another's name on node 2 ----

$_->sql('CREATE SCHEMA a; CREATE SCHEMA b', %tenant) for $n1, $n2;
$n1->sql('CREATE TABLE b.u (id int PRIMARY KEY) USING paxos; GRANT REFERENCES ON b.u TO tenant');
$n1->sql('CREATE TABLE a.u (id int PRIMARY KEY) USING paxos', %tenant);
$c->await_equal;

my $swap = 'ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA aside RENAME TO b';
$n2->sql($swap);
$n1->sql('ALTER TABLE a.u ALTER id SET DEFAULT 1, ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES b.u ON DELETE CASCADE', %tenant);
$applied = $n1->sql('SELECT paxos_barrier()');
$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
$n2->sql($swap);
$c->await_equal;
is($n2->sql(q{SELECT conrelid::regclass || ' ' || confrelid::regclass FROM pg_constraint WHERE conname = 'k'}),
	'a.u b.u', "a foreign key is not added to the other role's table");

done_testing;
