# A replicated overload can capture a name in the trusted function of an index.  Its default arguments and the constraints of
# its arguments' domains would run before it is verified, as the owner of the table (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION short(v varchar, n int2) RETURNS text IMMUTABLE LANGUAGE sql SET search_path = public AS 'SELECT "left"(lower(v), n) || "right"(v, n)'},
  'CREATE TABLE t (v varchar, n int2)', 'CREATE INDEX ON t (short(v, n))', q{INSERT INTO t VALUES ('A', 1)};

# The function needs a privilege that guest lacks, and writes to the server log.
$n1->sql($_, %guest) for 'CREATE DOMAIN amount AS int2 CHECK (pg_reload_conf())',
  'CREATE FUNCTION nothing(b bool DEFAULT pg_reload_conf()) RETURNS bool IMMUTABLE STRICT RETURN NULL::bool';
for (
	'lower(v varchar, b bool DEFAULT pg_reload_conf()) RETURNS text',
	'lower(v varchar, b bool DEFAULT nullif(pg_reload_conf(), true)) RETURNS text STRICT',
	'lower(v varchar, b bool DEFAULT nothing()) RETURNS text',
	'"right"(v varchar, n amount) RETURNS text')
{
	my $position = length $n1->log_since(0);
	$n1->fails("CREATE FUNCTION $_ IMMUTABLE RETURN v", '0A000', qr/which an ordinary role has written/, $_, %guest);
	unlike(substr($n1->log_since(0), $position), qr/received SIGHUP/, 'nothing has run');
}

$n1->sql($_, %guest)
  for 'CREATE DOMAIN positive AS int2 CHECK (VALUE > 0)', 'CREATE FUNCTION "right"(v varchar, n positive) RETURNS text IMMUTABLE RETURN v';
$n1->fails('ALTER DOMAIN positive ADD CHECK (pg_reload_conf()) NOT VALID', '0A000', qr/which an ordinary role has written/, 'a later constraint', %guest);

$n1->sql('CREATE FUNCTION lower(v varchar, n int DEFAULT 1 + 1) RETURNS text IMMUTABLE RETURN n', %guest);
is($c->same_everywhere('SELECT short(v, n) FROM t', 'a default and a domain that qualify'), '2A', 'can be used');

done_testing();
