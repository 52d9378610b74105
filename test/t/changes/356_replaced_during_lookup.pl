# A row of an internal table is found even if it is replaced during the lookup (src/base/own_scan.c).
use strict;
use warnings;
use File::Basename qw(dirname);
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.advisory_locks = local\nwal_level = logical");
my ($n) = $c->nodes;
$n->sql(sprintf q{CREATE FUNCTION pause_fetch(regclass, int) RETURNS void LANGUAGE c AS '%s/pause.so'}, dirname($PaxosCluster::LOAD));
$n->sql(q{CREATE TABLE t (id int PRIMARY KEY) USING paxos; SELECT paxos_record_changes('t', '1 day')});
my $position = $n->sql('SELECT max(since) FROM paxos.recorded');
$n->sql('INSERT INTO t VALUES (1)');

my ($holder, $reader) = ($n->session, $n->session);
$holder->query('SELECT pg_advisory_lock(0, 1)');
$reader->query(q{SELECT pause_fetch('paxos.tables', 1)});
$reader->ask("SELECT count(*) FROM paxos_changes('t', $position) c WHERE c::text LIKE '%,I,%'");
$n->poll_sql("SELECT wait_event = 'advisory' FROM pg_stat_activity WHERE pid = $reader->{pid}");
$n->sql('ALTER TABLE t ALTER id SET STATISTICS 10');
$holder->query('SELECT pg_advisory_unlock(0, 1)');
is($reader->answer, 1, 'a table that is being altered stays a consensus table');

# The output function of an extension's type is looked up while the decoder's snapshot is in use.
$n->sql(<<'END');
CREATE EXTENSION hstore;
CREATE TABLE a (h hstore);
CREATE TABLE b (v int);
SELECT pg_create_logical_replication_slot('slot', 'test_decoding');
BEGIN;
ALTER TABLE a ADD n int;
INSERT INTO a VALUES ('k=>v');
INSERT INTO b VALUES (1);
ALTER TABLE b RENAME v TO later;
COMMIT;
END
is($n->sql(q{SELECT data FROM pg_logical_slot_get_changes('slot', NULL, NULL) WHERE data LIKE 'table public.b%'}),
	'table public.b: INSERT: v[integer]:1', 'a lookup leaves the snapshot of logical decoding alone');

done_testing;
