# A row may violate a constraint of its domain that was added NOT VALID.  No write set that names
# such a row stops the other nodes.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $other) = $c->nodes;
$n->sql(q{SET paxos.ddl = 'all';
	CREATE DOMAIN amount AS int;
	CREATE TABLE t (id amount PRIMARY KEY, v amount, note text) USING paxos;
	INSERT INTO t VALUES (-1, 1), (-2, 1), (-3, 1), (4, -4), (5, -5);
	ALTER DOMAIN amount ADD CHECK (VALUE > 0) NOT VALID});

sub other_goes_on
{
	my ($name) = @_;
	my $slot = $n->sql('SELECT applied FROM paxos.status');
	$other->poll_sql("SELECT stuck OR applied >= $slot FROM paxos.status");
	return is($other->sql('SELECT apply_retries FROM paxos.stats'), 0, $name) || die "node 2 is stuck\n";
}

$n->fails(q{UPDATE t SET note = 'x' WHERE v = -4}, '23514', qr/domain amount/, 'a row that keeps such a value is not sent');
for my $sql ('UPDATE t SET v = 4 WHERE v = -4', 'DELETE FROM t WHERE v = -5', 'DELETE FROM t WHERE id + 0 = -1',
	'UPDATE t SET id = 2 WHERE id + 0 = -2', 'SELECT FROM t WHERE id + 0 = -3 FOR UPDATE; INSERT INTO t VALUES (6, 6)')
{
	$n->sql("BEGIN; $sql; COMMIT");
	other_goes_on($sql);
}
is($c->same_everywhere(q{SELECT string_agg(id || ':' || v, ' ' ORDER BY id) FROM t}, 'the tables are equal'),
	'-3:1 2:1 4:4 6:6', 'and have all changes');

# A key whose text its type does not accept, even without the domain's constraints.
$n->sql('CREATE TABLE moments (t timestamp PRIMARY KEY) USING paxos');
$n->try(q{BEGIN; INSERT INTO moments VALUES ('294276-12-31 23:59:59.9'::timestamp::timestamp(0)); DELETE FROM moments; COMMIT});
other_goes_on('the key of a row that is gone again is checked, too');

# Without a primary key, the old values name the row.  Input functions check the domains within a value.
$n->sql(q{SET paxos.ddl = 'all';
	CREATE DOMAIN part AS int;
	CREATE DOMAIN required AS int NOT NULL;
	CREATE TYPE pair AS (a int);
	CREATE TYPE span AS RANGE (subtype = part);
	CREATE TABLE bag (n int, u int UNIQUE, plain part, list part[], pair pair, span span) USING paxos;
	INSERT INTO bag (n, list) VALUES (1, '{-1}'), (2, '{1}');
	INSERT INTO bag (n, pair) VALUES (3, '(1)');
	INSERT INTO bag (n, span) VALUES (4, '[-1,1]');
	INSERT INTO bag (n, plain) VALUES (5, -1);
	INSERT INTO bag (n, u, list) VALUES (6, 6, '{-1}');
	ALTER DOMAIN part ADD CHECK (VALUE > 0) NOT VALID;
	ALTER TYPE pair ADD ATTRIBUTE b required});
for my $sql ('DELETE FROM bag WHERE n = 1', 'UPDATE bag SET pair = NULL WHERE n = 3', 'SELECT FROM bag WHERE n = 4 FOR UPDATE')
{
	like($n->try("BEGIN; $sql; COMMIT")->{sqlstate}, qr/^2[23]/, "$sql is refused");
	other_goes_on($sql);
}
$n->sql('DELETE FROM bag WHERE n IN (2, 5, 6)');
other_goes_on('rows that other nodes can find are deleted');
is($c->same_everywhere(q{SELECT string_agg(n::text, ' ' ORDER BY n) FROM bag}, 'the tables are equal'), '1 3 4', 'and the others stay');

done_testing();
