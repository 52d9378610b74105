# The keyed functions use the default of a column's domain, as INSERT and UPDATE do (src/features/keyed/columns.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql("SET paxos.ddl = 'all'; $_")
  for 'CREATE DOMAIN seven AS int DEFAULT 7', 'CREATE DOMAIN plain AS int',
  'CREATE TABLE item (id int PRIMARY KEY, a seven, b seven DEFAULT 8, c plain) USING paxos';

my $session = $n->session;
my $row = q{SELECT current ->> 'a', current ->> 'b', current ->> 'c' FROM};
is($session->query(qq{$row paxos_insert_if_not_exists('item', '{"id": 1}')}), '7|8|', 'a new row gets the default of the domain, unless the column has one');
is($session->query(qq{$row paxos_upsert('item', '{"id": 1, "a": null}')}), '|8|', 'a null that is given stays');
is($session->query(qq{$row paxos_update_if('item', '{"id": 1}', '{"a default": true}', '{}')}), '7|8|', 'an update can set the default');
$n->sql('ALTER DOMAIN plain SET DEFAULT 9');
is($session->query(qq{$row paxos_upsert('item', '{"id": 2}')}), '7|8|9', 'a default that the domain gets later counts, too');
$session->close;
done_testing;
