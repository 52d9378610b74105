# Snapshots of a replicated database between the previous version and this one, in both directions.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or plan skip_all => 'no build of the previous version';

my $c = PaxosCluster->new(nodes => 2, builds => [ $previous, $previous ]);
my ($old, $new) = $c->nodes;
$old->sql(<<'SQL');
CREATE TABLE plain (id serial PRIMARY KEY, v text, n int GENERATED ALWAYS AS (id * 2) STORED UNIQUE DEFERRABLE);
INSERT INTO plain (v) SELECT repeat(md5(i::text), 100) FROM generate_series(1, 800) i;
CREATE TABLE as_text AS SELECT id, v, point(id, n) FROM plain;
ALTER TABLE as_text ADD FOREIGN KEY (id) REFERENCES plain;
CREATE VIEW joined AS SELECT * FROM plain NATURAL JOIN as_text;
GRANT SELECT ON plain TO PUBLIC;
SELECT paxos_replicate_database();
SQL
$c->await_equal;
$new->restart_with(undef);

for my $case ([ $new, 'from the previous version' ], [ $old, 'to the previous version' ])
{
	my ($receiver, $name) = @$case;
	PaxosSchema::resync($c, $receiver);
	is(PaxosSchema::differences($new, [$old]), '', "$name: the schema");
	$c->same_everywhere(q{SELECT md5(string_agg(j::text, '' ORDER BY id)) FROM joined j}, "$name: the rows");
}

done_testing;
