# The rows of RETURNING are sent after the statement has run.  They can exceed what one buffer holds.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.statement_timeout = 120s\n");
$c->await_leader;
my ($node) = $c->nodes;
$node->sql('CREATE ROLE app LOGIN');
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT ALL ON t TO app');

sub insert_returning
{
	my ($ids, $returning) = @_;
	return $node->try("\\o /dev/null\nINSERT INTO t SELECT generate_series($ids) RETURNING $returning", user => 'app');
}

# It is stored in a few bytes, and has 131 kB as text.
my $long = '1e131071';
my $bystander = $node->session;

# The portal holds little, so the write set is certified first, and the rows are kept until the commit.
my $r = insert_returning('1, 6', join ', ', ($long) x 1500);
is($r->{sqlstate}, '40003', 'an answer that cannot be kept until the commit is an error') or diag $r->{err};
is($node->sql_after_barrier('SELECT count(*) FROM t'), 6, 'and the write set is applied');

# The portal holds much, so the rows come before the write set is proposed.
$r = insert_returning('101, 8500', "$long, repeat('x', 300)");
is($r->{sqlstate}, '00000', 'one that need not be kept is sent') or diag $r->{err};

is($bystander->query('SELECT 1'), 1, 'the server has not crashed');
done_testing();
