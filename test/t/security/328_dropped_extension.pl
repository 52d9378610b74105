# An extension is dropped between the two lookups of paxos_extension_of() (src/formats/tables/extension_member.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $node = PaxosCluster->new(nodes => 1)->node(1);
$node->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
GRANT CREATE ON DATABASE postgres TO app;
GRANT CREATE ON SCHEMA public TO app;
SQL

# The "=" in the body could mean an operator of the extension.
$node->sql(<<'SQL', user => 'app');
CREATE FUNCTION is_one(x int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT x = 1';
CREATE TABLE plain (id int PRIMARY KEY);
CREATE TABLE indexed (id int PRIMARY KEY);
CREATE INDEX ON indexed (is_one(id));
CREATE EXTENSION citext;
SQL
my $writer = $node->session(user => 'app');
$writer->query('INSERT INTO plain VALUES (1)');

# The lock holds the writer at the second lookup.
my $dropper = $node->session;
$dropper->query('BEGIN; DROP EXTENSION citext; LOCK pg_extension');
$writer->ask('INSERT INTO indexed VALUES (1)');
PaxosCluster::poll('the writer waits', sub { $dropper->query("SELECT pg_blocking_pids($writer->{pid})") ne '{}' });
is($dropper->query('COMMIT'), '', 'the extension is dropped');
$writer->answer;
is($writer->query('SELECT 1'), 1, 'and the writer keeps its connection');
$_->close for $writer, $dropper;
done_testing;
