# RETURNING of a single-row statement cannot fail after the slot because of a stored value (src/features/keyed/scan.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
my %app = (user => 'app');
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE DOMAIN code AS text',
  'CREATE TYPE pair AS (c code, i int)',
  'CREATE TABLE item (id int PRIMARY KEY, gone int, many code[], n int, two pair)', 'ALTER TABLE item DROP gone',
  q{INSERT INTO item SELECT i, '{secret}', 0, '(secret,1)' FROM generate_series(1, 3) i},
  'GRANT SELECT (id, n), UPDATE (n), DELETE ON item TO app', 'ALTER DOMAIN code ADD CHECK (VALUE::int > 0) NOT VALID';

# The result, or the error.
sub outcome
{
	my ($sql, %options) = @_;
	return eval { $n->sql($sql, %options) } // $@;
}

# ---- columns that are not returned ----
is(outcome('UPDATE item SET n = 1 WHERE id = 1 RETURNING n, 7, id', %app), '1|7|1', 'UPDATE does not read hidden columns');
is(outcome('DELETE FROM item WHERE id = 1 RETURNING n', %app), '1', 'nor does DELETE');

# ---- domains within a column that is returned ----
is(outcome('DELETE FROM item WHERE id = 2 RETURNING many, two'), '{secret}|(secret,1)', 'DELETE returns them unchecked');
like(outcome('UPDATE item SET n = 1 WHERE id = 3 RETURNING many'), qr/22000/, 'an UPDATE that keeps such a value fails');
is($n->sql('SELECT id, n FROM item'), '3|0', '... and has no effect');
is($n->sql(q{UPDATE item SET many = '{1}', two = '(2,2)' WHERE id = 3 RETURNING *}), '3|{1}|0|(2,2)', 'the row can be corrected');

done_testing;
