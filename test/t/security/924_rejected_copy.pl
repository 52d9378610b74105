# A COPY that is rejected has not read its table, so a role cannot use it to learn whether the table changes
# (hooks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql("CREATE TABLE $_ (id int PRIMARY KEY, v int) USING paxos") for qw(secret own);
$node->sql('CREATE ROLE app LOGIN; GRANT ALL ON own TO app');
my $app = $node->session(user => 'app');
my $id = 0;

# Returns what COPY says, and what COMMIT says after another transaction has changed the table.
sub copy_and_commit
{
	$id++;
	$app->query('BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT s');
	my $copied = $app->query('COPY secret (id) TO STDOUT');
	$app->query("ROLLBACK TO s; INSERT INTO own VALUES ($id)");
	$node->sql("INSERT INTO secret VALUES ($id)");
	return ($copied, $app->query('COMMIT'));
}

my ($copied, $committed) = copy_and_commit();
like($copied, qr/permission denied for table secret/, 'COPY is rejected');
is($committed, '', 'the transaction does not depend on the table');

$node->sql('GRANT SELECT (id) ON secret TO app');
($copied, $committed) = copy_and_commit();
is($copied, 1, 'a privilege on the column is enough');
like($committed, qr/40001/, 'and then it does');
done_testing;
