
=pod

PaxosNotNull - what the catalogs say of NOT NULL constraints.  pg_dump leaves out some of it.

=cut

package PaxosNotNull;

use strict;
use warnings;

use Test::More;

my $QUERY = <<'SQL';
SELECT concat_ws(' ', nullif(conrelid, 0)::regclass, nullif(contypid, 0)::regtype, conname, pg_get_constraintdef(oid),
                 CASE WHEN conislocal THEN 'local' END, nullif(coninhcount, 0), obj_description(oid, 'pg_constraint')) COLLATE "C"
FROM pg_constraint WHERE contype = 'n' AND connamespace = 'public'::regnamespace AND conrelid::regclass::text !~ '^local' ORDER BY 1
SQL

# A line for each in the schema public, except those of tables whose names begin with "local".
sub listing
{
	my ($node, %opt) = @_;
	return [ split /\n/, $node->sql($QUERY, %opt) ];
}

# A test that each node has those of the database "plain" (PaxosLikePlain).
sub like_plain
{
	my ($cluster, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$cluster->await_equal;
	my $expected = listing($cluster->node(1), database => 'plain');
	is_deeply(listing($_), $expected, "$name: the constraints of node " . $_->id) for $cluster->alive;
	return;
}

1;
