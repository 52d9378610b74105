# CHECK constraints and generated columns that depend on the C library or on time zone rules run on the origin only,
# in a replicated database.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$n[0]->sql('CREATE TABLE old (x float8 CHECK (ln(x) < 9), y float8 GENERATED ALWAYS AS (exp(x)) STORED); INSERT INTO old VALUES (1), (1), (2)');
$n[0]->sql('SELECT paxos_replicate_database()');
$n[0]->sql($_)
  for 'CREATE TABLE t (id int PRIMARY KEY, x float8, at timestamptz, y float8 GENERATED ALWAYS AS (exp(x)) STORED)',
  q{INSERT INTO t VALUES (0, 1, '2026-01-01 20:00Z')},
  q{ALTER TABLE t ADD day date GENERATED ALWAYS AS ((at AT TIME ZONE 'Asia/Tokyo')::date) STORED},
  q{ALTER TABLE t ADD CHECK (ln(x) < 2), ADD CHECK (extract(hour FROM at AT TIME ZONE 'Asia/Tokyo') < 12)},
  'CREATE UNIQUE INDEX ON t (y)', 'ALTER TABLE t ALTER id TYPE bigint';
$n[$_]->sql_after_barrier("INSERT INTO t VALUES ($_ + 1, $_ + 2, '2026-01-02 20:00Z')") for 0 .. 2;
$n[1]->sql('UPDATE t SET x = 0.5 WHERE id = 0');
$n[1]->fails('INSERT INTO t VALUES (9, 100)', '23514', qr/t_x_check/, 'the origin checks a row');
$n[1]->fails('ALTER TABLE t ADD CHECK (exp(x) < 3)', '23514', qr/violated/, 'and validates a new constraint');
$n[1]->fails(q{SELECT paxos_upsert('t', '{"id": 9, "x": 100}')}, '23514', qr/t_x_check/, 'and the row of a call');
$n[1]->fails('CREATE UNIQUE INDEX ON t (exp(x))', '0A000', qr/different values/, 'every node would evaluate a unique index');
is($n[0]->sql('SELECT count(*) FROM paxos.unportable_definitions'), 0, 'nothing is reported');

# From now on, a node that evaluated the expression would get other values.
$c->await_equal;
$_->sql("SET allow_system_table_mods = on; CREATE CAST (text AS pg_node_tree) WITHOUT FUNCTION;
	UPDATE pg_attrdef SET adbin = replace(adbin::text, ':funcid ' || 'exp(float8)'::regprocedure::oid, ':funcid ' || 'sin(float8)'::regprocedure::oid)::pg_node_tree;
	DROP CAST (text AS pg_node_tree)" =~ s/^/SET paxos.ddl = tables; /r), $_->restart
  for @n;
$c->await_leader;
PaxosSchema::same_after_snapshot($c);
is($c->same_everywhere(q{SELECT concat_ws(' ', round(y::numeric, 3), day) FROM t WHERE id = 0}, 'a node that joins'),
	'1.649 2026-01-02', 'gets the stored values');
$n[2]->sql('INSERT INTO old VALUES (1)');
$n[2]->sql('DELETE FROM old WHERE y < 1');
is($c->same_everywhere('SELECT count(*), min(y) > 2 FROM old', 'rows without a key'), '3|t', 'are told apart by these values');

# Elsewhere the keyed functions accept such a table, as in version 1.1.
$n[0]->sql('SELECT paxos_unreplicate_database()');
ok($n[0]->try(q{SELECT paxos_upsert('t', '{"id": 9, "x": 5}')})->{ok}, 'keyed functions work outside a replicated database');
isnt($n[0]->sql('SELECT count(*) FROM paxos.unportable_definitions'), 0, 'where the definitions are reported');

done_testing();
