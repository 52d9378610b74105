# Other nodes evaluate a table's expressions as its owner.  If only the writer may execute one of their functions,
# the write fails or succeeds on all nodes, and none of them stops (src/tables/privileges.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE writer LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;

sub create
{
	my ($table, @statements) = @_;
	$n1->sql($_, user => 'app') for @statements, "GRANT INSERT ON $table TO writer";
	return;
}

sub insert
{
	my ($table) = @_;
	return $n1->try("BEGIN; INSERT INTO $table (id, v) VALUES (1, 'a'); COMMIT", user => 'writer')->{err};
}

my $columns = 'id int PRIMARY KEY, v text';
my $denied = qr/42501: permission denied for function md5\nDETAIL: .* as its owner, role "app"/;
create('expression', "CREATE TABLE expression ($columns) USING paxos", 'CREATE INDEX ON expression (upper(md5(v)))');
create('predicate', "CREATE TABLE predicate ($columns) USING paxos", q{CREATE INDEX ON predicate (v) WHERE md5(v) > ''});
create('parent', "CREATE TABLE parent ($columns) PARTITION BY RANGE (id) USING paxos",
	'CREATE TABLE part PARTITION OF parent DEFAULT', 'CREATE INDEX ON part (md5(v))');
create('checked', "CREATE TABLE checked ($columns CHECK (md5(v) > ''), g text GENERATED ALWAYS AS (md5(v)) STORED) USING paxos");
$c->await_equal;
$_->sql('REVOKE EXECUTE ON FUNCTION md5(text) FROM PUBLIC; GRANT EXECUTE ON FUNCTION md5(text) TO writer') for $c->nodes;

like(insert($_), $denied, "an index of $_ rejects the write") for qw(expression predicate parent);
is(insert('checked'), '', 'the constraints and generated columns of a transaction are evaluated only as the writer');
is($n2->sql_after_barrier('SELECT g = md5(v) FROM checked'), 't', 'the other node has the row');

for my $table (qw(expression checked))
{
	$n1->fails("INSERT INTO $table (id, v) VALUES (2, 'a')",
		'42501', qr/permission denied for function md5/, "a single-row statement on $table fails", user => 'writer');
}

$_->sql('GRANT EXECUTE ON FUNCTION md5(text) TO app') for $c->nodes;
is(insert('expression'), '', 'the grant helps');
ok($c->await_equal, 'the nodes are equal');

done_testing();
