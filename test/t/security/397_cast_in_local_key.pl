# PostgreSQL validates a foreign key as the owner of the referenced table.  No table of the extension lets a role's cast
# run that way (src/features/guard/own_access.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $node = $c->node(1);
my @tables = split /\n/,
  $node->sql(q{SELECT conrelid::regclass FROM pg_constraint
	WHERE connamespace = 'paxos'::regnamespace AND contype = 'p' AND cardinality(conkey) = 1 ORDER BY 1});
cmp_ok(scalar @tables, '>', 5, 'the tables that a key can refer to');
$node->sql($_)
  for 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app', 'CREATE TABLE plain (k bigint PRIMARY KEY)',
  map { "GRANT REFERENCES ON $_ TO app" } @tables, 'plain';
$node->sql(q{CREATE TYPE e AS ENUM ('a'); CREATE TABLE own (k e); INSERT INTO own VALUES ('a')}, user => 'app');
for my $type (qw(text int8 int4 bool uuid))
{
	$node->sql(
		qq{CREATE FUNCTION to_$type(e) RETURNS $type IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RAISE ''cast runs as %'', current_user; END';
		CREATE CAST (e AS $type) WITH FUNCTION to_$type AS IMPLICIT}, user => 'app');
}

sub refer_to
{
	my ($table) = @_;
	return $node->try("ALTER TABLE own ADD FOREIGN KEY (k) REFERENCES $table", user => 'app')->{err};
}

like(refer_to('plain'), qr/cast runs as postgres/, 'PostgreSQL runs the cast as the owner');

# PostgreSQL 18 itself rejects a key from an enum to text.
like(refer_to($_), qr/ERROR: \s+ (0A000|42501|42804|.*collatable)/x, "but not for $_") for @tables;

done_testing;
