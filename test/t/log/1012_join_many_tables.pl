# A node joins a database that has more tables than one query describes, beside a writer, and although little log is kept.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_locks_per_transaction = 256\npaxos.log_retention_slots = 10\npaxos.log_hold_size = 1MB\n");
my $source = $c->node(1);
$source->sql(join '', map { "CREATE TABLE t$_ AS SELECT $_ AS n; COMMENT ON TABLE t$_ IS '$_';\n" } 1 .. 520);
$source->sql('SELECT paxos_replicate_database()');
$c->load_table;

my $node = $c->add_server;
$node->start;
$node->create_extension;
my $load = $c->start_load(statement => 'INSERT INTO load_rows VALUES ($1::int, $2::int) RETURNING true', nodes => [$source]);
$c->await_acknowledged($load, 50);
$source->sql("SELECT paxos_add_member('" . $node->member_conninfo . "')");
$node->poll_sql('SELECT voter FROM paxos.status');
$c->check_inserts($c->finish_load($load), 'the writer', $c->nodes);

is(scalar(() = $node->log_since(0) =~ /loading a snapshot of slot/g), 1, 'one snapshot was enough');
is($node->sql(q{SELECT count(*) FROM paxos.tables WHERE relid::text = 't' || obj_description(relid, 'pg_class')}),
	520, 'each table has its own comment');
is($node->sql('SELECT * FROM t1, t520'), '1|520', 'and its own rows');

done_testing;
