# Nodes need no privilege of PUBLIC on the extension (src/sql/1.2/73-peer-privileges.sql).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, form => 0);
my ($n1, $n2) = $c->nodes;
$_->sql(<<'SQL') for $n1, $n2;
REVOKE ALL ON SCHEMA paxos FROM PUBLIC;
REVOKE ALL ON ALL ROUTINES IN SCHEMA paxos, public FROM PUBLIC;
SELECT format('REVOKE ALL ON %s FROM PUBLIC', oid::regclass) FROM pg_class
WHERE relnamespace = 'paxos'::regnamespace AND relkind IN ('r', 'v') AND has_table_privilege('public', oid, 'SELECT') \gexec
SQL
is($n1->try('TABLE paxos.status; TABLE paxos.members', user => 'node')->{err}, '', 'a peer can read the status') or BAIL_OUT('no cluster would form');
$c->form;
$n1->sql(q{SELECT paxos_replicate_database(); CREATE TYPE e AS ENUM ('a'); CREATE TABLE t (id serial PRIMARY KEY, v e); CREATE INDEX CONCURRENTLY ON t (v)});
$n2->sql(q{BEGIN; LOCK t; INSERT INTO t (v) VALUES ('a'); COMMIT; SELECT paxos_verify('t')});
PaxosSchema::same_after_snapshot($c);
is($n1->sql('SELECT count(*) FROM paxos.cluster WHERE reachable AND alarms IS NOT NULL', user => 'node'), 2, 'all members report');
is(join('', map { $_->log_since(0) =~ /(permission denied.*\n)/g } $n1, $n2), '', 'no node has been denied anything');
done_testing;
