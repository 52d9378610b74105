# paxos_amcheck() finds a damaged heap or index on any node.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 4, initdb => PaxosCluster::no_checksums(),
	prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 4; });
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'END');
CREATE ROLE ann LOGIN;
CREATE TABLE item (id int PRIMARY KEY, note text) PARTITION BY RANGE (id);
CREATE TABLE item1 PARTITION OF item DEFAULT;
CREATE INDEX ON item (lower(left(note, 9)));
CREATE INDEX ON item USING brin (id);
INSERT INTO item SELECT g, 'x' FROM generate_series(1, 100) g;
INSERT INTO item SELECT 0, string_agg(md5(g::text), '') FROM generate_series(1, 1000) g;
SET paxos.ddl = tables; CREATE TABLE own (id int) USING heap; RESET paxos.ddl;
END
$n1->fails('SELECT paxos_amcheck()', '55000', qr/CREATE EXTENSION amcheck/, 'it needs amcheck');
$n1->sql(<<'END');
CREATE EXTENSION amcheck VERSION '1.2';
GRANT CREATE ON SCHEMA public TO ann;
SET ROLE ann;
CREATE FUNCTION verify_heapam(regclass, boolean, boolean, text, bigint, bigint, OUT blkno bigint, OUT offnum int, OUT attnum int, OUT msg text)
  LANGUAGE sql AS 'SELECT 0, 0, 0, current_user';
END
$n1->fails('SELECT paxos_amcheck()', '55000', qr/ALTER EXTENSION amcheck UPDATE/, "a user's function does not stand in for one that amcheck lacks");
$n1->sql('DROP FUNCTION verify_heapam; DROP EXTENSION amcheck');
$n1->sql('CREATE SCHEMA "my tools"; CREATE EXTENSION amcheck SCHEMA "my tools"');
$n1->fails('SELECT paxos_amcheck()', '42501', qr/permission denied/, 'it is for administrators', user => 'ann');
$n1->fails(q{SELECT paxos_amcheck('own')}, '42809', qr/not a consensus table/, 'a local table');
is($n1->sql('SELECT count(DISTINCT node_id), count(DISTINCT relation), bool_and(ok IS TRUE) FROM paxos_amcheck(heapallindexed => true)'),
	'3|8|t', 'all tables are sound on all nodes that have them');

# Overwrites bytes of a relation's file.
sub damage
{
	my ($node, $relation, $offset, $bytes) = @_;
	$c->await_equal($n1, $n2, $n3);
	my $path = $node->datadir . '/' . $node->sql("SELECT pg_relation_filepath('$relation')");
	$node->stop;
	open my $file, '+<', $path or die "$path: $!\n";
	seek $file, $offset, 0;
	print {$file} $bytes;
	close $file or die "$path: $!\n";
	$node->start;
	return;
}

# The last row of a page is the first one inserted.  It has 32 bytes; an entry of the index has 16.
damage($n2, 'item1', 8192 - 32 + 18, pack 'S', 9);    # its number of columns
damage($n3, 'item1_pkey', 2 * 8192 - 16 - 16 + 8, pack 'l', 5000);
like($n1->sql(q{SELECT node_id, relation, ok, problems FROM paxos_amcheck('item')}),
	qr/^1\|item1\|t\|\{\}\n2\|item1\|f\|\{"item1: block 0, offset 1: .*\n3\|item1\|f\|\{"item1_pkey: item order invariant violated/,
	'a damaged row on one node, and a damaged index on another');

$n3->stop;
like($n1->sql('SELECT DISTINCT ok IS NULL, left(problems[1], 11) FROM paxos_amcheck() WHERE node_id = 3'), qr/^t\|not checked$/,
	'nothing is said of a node that is down');
done_testing;
