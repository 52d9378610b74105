# A table that becomes local is defined as its owner, whose functions do not run in the issuer's session then (src/features/ddl/origin/partition.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE ROLE app LOGIN; CREATE ROLE admin LOGIN IN ROLE app; GRANT CREATE ON SCHEMA public TO app');
$n->sql(<<'SQL', user => 'app');
SET paxos.ddl = 'all';
CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'called'; RETURN 1; END$$;
CREATE FUNCTION next(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + public.one()';
CREATE TABLE parent (id int PRIMARY KEY, v int GENERATED ALWAYS AS (next(id)) STORED) PARTITION BY LIST (id) USING paxos;
RESET paxos.ddl;
CREATE TABLE part (id int PRIMARY KEY, v int GENERATED ALWAYS AS (next(id)) STORED);
SQL
my $result = $n->try('ALTER TABLE parent ATTACH PARTITION part DEFAULT', user => 'admin');
ok($result->{ok}, 'a local partition is attached');
unlike($result->{err}, qr/called/, 'without a call');

done_testing;
