# A table that is given by its OID needs USAGE on its schema, as it does in the equivalent SQL statement.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE SCHEMA closed', 'CREATE TABLE closed.t (id int PRIMARY KEY, v int) USING paxos',
  'INSERT INTO closed.t VALUES (1, 42)', 'CREATE VIEW opened AS SELECT * FROM closed.t', 'GRANT ALL ON closed.t TO app', 'GRANT ALL ON opened TO app';
my $t = $n->sql(q{SELECT 'closed.t'::regclass::oid});
my @calls = (
	qq{paxos_txn('[{"table": "$t", "key": {"id": 1}, "where": {"v": 42}}]', '[]', '[]')},
	qq{paxos_cas($t, '{"id": 1}', '{"v": 42}', '{"v": 43}')},
	qq{paxos_update_if($t, '{"id": 1}', '{"v": 44}', '{}')},
	qq{paxos_insert_if_not_exists($t, '{"id": 2}')},
	qq{paxos_upsert($t, '{"id": 3}')},
	qq{paxos_delete_if($t, '{"id": 3}', '{}')});

$n->fails("SELECT $_", '42501', qr/permission denied for schema closed/, s/\(.*/() is refused/r, user => 'app') for @calls;
is($n->sql('UPDATE opened SET v = v WHERE id = 1 RETURNING v', user => 'app'), '42', 'a view needs no USAGE on the schema of its table');
$n->sql('GRANT USAGE ON SCHEMA closed TO app');
$n->sql("SELECT $_", user => 'app') for @calls;
is($n->sql('SELECT * FROM closed.t ORDER BY id'), "1|44\n2|", 'with USAGE the calls succeed');

done_testing;
