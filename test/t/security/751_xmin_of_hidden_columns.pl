# A row version is a digest of the whole row, so it is for roles that can read the whole row (row_version/row_digest.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE ROLE clerk LOGIN',
  'CREATE TABLE staff (id int PRIMARY KEY, name text, pin int) USING paxos', q{INSERT INTO staff VALUES (1, 'ada', 735), (2, 'bob', 1)},
  'CREATE VIEW names AS SELECT id, name, xmin AS version FROM staff',
  'GRANT SELECT, UPDATE ON names TO clerk', 'GRANT SELECT (id, name, xmin), UPDATE (pin) ON staff TO clerk';
my $version = $n->sql('SELECT xmin FROM staff WHERE id = 1');

sub as_clerk { my ($sql) = @_; return $n->sql($sql, user => 'clerk') }
sub refused { my ($sql, $name) = @_; return $n->fails($sql, '42501', qr/HINT: .*paxos\.xmin/, $name, user => 'clerk') }

refused('SELECT xmin FROM staff', 'SELECT on xmin is not enough');
refused('SELECT version FROM names', 'nor is SELECT on a view');
refused('BEGIN; UPDATE staff SET pin = 735 WHERE id = 1 RETURNING xmin; ROLLBACK', 'a guess cannot be tested by writing it');
refused("UPDATE names SET name = name WHERE id = 1 AND version = '$version'", 'nor in a condition');
is(as_clerk('SELECT name FROM names WHERE id = 1'), 'ada', "the view's other columns can be read");
my $xid = q{SET paxos.xmin = 'transaction'; SELECT version FROM names WHERE id = 1};
is(as_clerk($xid), $n->sql($xid), 'and so can transaction IDs');

$n->sql('GRANT SELECT (pin) ON staff TO clerk');
is(as_clerk('SELECT xmin FROM staff WHERE id = 1; SELECT version FROM names WHERE id = 1'), "$version\n$version", 'SELECT on all columns is enough');
$n->fails('PREPARE p AS SELECT version FROM names; EXECUTE p; SET ROLE pg_read_all_stats; EXECUTE p', '42501', qr/permission denied/, 'a plan keeps no privileges');

# ---- rows that a policy hides, and a view shows in part
$n->sql($_) for 'ALTER TABLE staff ENABLE ROW LEVEL SECURITY', 'CREATE POLICY own ON staff USING (id = 1)',
  'CREATE VIEW own_names WITH (security_invoker) AS SELECT id, xmin AS version FROM staff', 'GRANT SELECT ON own_names TO clerk';
is(as_clerk('SELECT xmin FROM staff; SELECT version FROM own_names'), "$version\n$version", 'rows that pass the policies have versions');
refused('SELECT version FROM names WHERE id = 2', 'a view that bypasses the policies shows none');
refused('SELECT (SELECT version) FROM names WHERE id = 2', 'nor in a subquery');

# ---- privileges on a partitioned table count for its partitions
$n->sql($_) for 'CREATE TABLE whole (id int PRIMARY KEY, v text) PARTITION BY RANGE (id) USING paxos', 'CREATE TABLE part PARTITION OF whole DEFAULT',
  'GRANT ALL ON whole TO clerk';
$version = as_clerk(q{INSERT INTO whole VALUES (1, 'x') RETURNING xmin});
is(as_clerk('SELECT xmin FROM whole'), $version, 'a partitioned table has versions');
is(as_clerk("UPDATE whole SET v = v WHERE id = 1 AND xmin = '$version' RETURNING xmin"), $version, 'also in UPDATE');
is(as_clerk(q{INSERT INTO whole VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET v = 'x' RETURNING xmin}), $version, 'and with ON CONFLICT');
done_testing;
