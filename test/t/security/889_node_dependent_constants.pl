# Default arguments, constants of domains and privileges can depend on OIDs.  No other node evaluates them (src/command/portable.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql(q{CREATE TYPE label AS ENUM ('a'); CREATE TABLE t (id int PRIMARY KEY)}, %guest);

sub function { my ($name, $default) = @_; return "CREATE OR REPLACE FUNCTION $name(v int, w int DEFAULT $default) RETURNS int IMMUTABLE RETURN v" }
my $HASH = q{hashenum('a'::label)};
$n1->sql($_, %guest) for function('hashed', $HASH), function('plain', 1), function('for_domain', 1), function('for_column', 1), function('nested', 'hashed(1)');

for my $f (qw(hashed nested))
{
	$n1->fails("BEGIN; $_", '0A000', qr/local state|depends on an OID/, $_, %guest)
	  for "CREATE TABLE g (id int, g int GENERATED ALWAYS AS ($f(id)) STORED)", "CREATE DOMAIN d AS int CHECK ($f(VALUE) > 0)";
}
$n1->sql($_, %guest)
  for 'CREATE DOMAIN d AS int CHECK (for_domain(VALUE) > 0)', 'ALTER TABLE t ADD g int GENERATED ALWAYS AS (for_column(id) + plain(id) + hashed(id, 1)) STORED';
$n1->fails(function($_, $HASH), '0A000', qr/local state/, "a new default argument $_", %guest) for qw(for_domain for_column);

$n1->sql('CREATE DOMAIN by_hash AS label CHECK (hashenum(VALUE::label) IS NOT NULL)', %guest);
$n1->fails("BEGIN; $_", '42501', qr/cannot check a value of domain/, $_, %guest)
  for q{CREATE VIEW v AS SELECT '{a}'::by_hash[]}, q{CREATE TABLE k (n int DEFAULT cardinality('{a}'::by_hash[]))};

$n1->fails(q{CREATE INDEX ON t ((makeaclitem(id::oid, id::oid, 'SELECT', false) IS NULL))}, '0A000', qr/depends on an OID/, 'a privilege in an index', %guest);

$n1->sql('INSERT INTO t VALUES (1)', %guest);
PaxosSchema::resync($c, $n2);
is($n2->sql('TABLE t'), '1|3', 'the other definitions are loaded from a snapshot');
done_testing();
