# paxos_replicate_database() warns of the privileges that it does not replicate (src/convert/replicate_database.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
plan skip_all => 'hstore is not installed' if !$node->sql(q{SELECT count(*) FROM pg_available_extensions WHERE name = 'hstore'});
$node->sql('CREATE ROLE app; CREATE EXTENSION hstore; GRANT SELECT ON paxos.kv TO app');
$node->sql('REVOKE EXECUTE ON FUNCTION pg_sleep FROM PUBLIC; GRANT EXECUTE ON FUNCTION pg_sleep TO PUBLIC');
is($node->try('SELECT paxos_replicate_database()')->{err}, '', 'no warning if the privileges are the initial ones');

$node->sql('SELECT paxos_unreplicate_database()');
$node->sql('REVOKE EXECUTE ON FUNCTION pg_sleep, akeys FROM PUBLIC; GRANT SELECT ON pg_file_settings TO app');
$node->sql('CREATE TABLE t (id int); GRANT SELECT ON t TO app');
my ($count, $objects) = $node->try('SELECT paxos_replicate_database()')->{err} =~ /WARNING:.*? on (\d+) objects.*?DETAIL: +(.*?)\nHINT/s;
is($count, 3, 'changed ones are counted');
is($objects, "function pg_sleep(double precision)\nfunction public.akeys(public.hstore)\nview pg_file_settings", 'and listed');
done_testing;
