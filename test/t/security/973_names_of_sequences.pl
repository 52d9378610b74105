# The generated names of sequences do not keep a node from creating a table (src/features/ddl/apply/create_table.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my %app = (user => 'app');
my $c = PaxosCluster->new(nodes => 2);
my $n1 = $c->node(1);
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');

my $long = 'c' x 60;
my @tables;
for my $kind ('serial', 'bigint GENERATED ALWAYS AS IDENTITY')
{
	# A consensus table is altered, or a local one is altered and converted.
	for my $method (qw(paxos heap))
	{
		my $t = substr($kind, 0, 1) . "_$method";
		my $like_sequence = $t . ('x' x (57 - length $t)) . '_a_seq';
		my $ddl = $method eq 'heap' ? 'SET paxos.ddl = tables;' : '';
		$n1->sql("$ddl $_", %app)
		  for "CREATE TABLE ${t}1 (x $kind, y $kind, CONSTRAINT ${t}1_a_seq EXCLUDE (x WITH =), CONSTRAINT ${t}1_b_seq UNIQUE (y)) USING $method",
		  "ALTER TABLE ${t}1 RENAME x TO a", "ALTER TABLE ${t}1 RENAME y TO b",
		  "CREATE TABLE ${t}2 (${long}1 $kind, a $kind) USING $method", "ALTER TABLE ${t}2 RENAME a TO ${long}2",
		  "CREATE TABLE ${t}3 (a $kind) USING $method", "ALTER TABLE ${t}3 RENAME TO $like_sequence";
		for my $table ("${t}1", "${t}2", $like_sequence)
		{
			$n1->sql("ALTER TABLE $table SET ACCESS METHOD paxos", %app) if $method eq 'heap';
			$n1->sql("ALTER TABLE $table ADD z int", %app);
			push @tables, $table;
		}
	}
}

my $new = $c->add_server;
$new->start;
$new->create_extension;
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
PaxosSchema::await_snapshot($new, 0);
$c->await_equal;
is(PaxosSchema::differences($new, [$n1]), '', 'a node joins, with the same schema');
for my $node ($c->node(2), $new)
{
	is($node->sql("INSERT INTO $_ DEFAULT VALUES RETURNING 1", %app), 1, "node $node->{number} draws numbers for $_") for @tables;
}

done_testing();
