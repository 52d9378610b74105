# Rows are told apart by their values, even if these have the same digest (src/formats/tables/row_key.c), or differ only in a
# generated column (src/formats/tables/row_identity.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

# These have one digest.  So have null and -3.
my ($x, $y) = (q{'00000000000000000000000000000000'}, q{'60a0fd219e0ef2cd000000007d4dce82'});
$n1->sql(<<"SQL");
CREATE TABLE parent (id int PRIMARY KEY, u uuid UNIQUE) USING paxos;
CREATE TABLE child (u uuid PRIMARY KEY REFERENCES parent (u)) USING paxos;
INSERT INTO parent VALUES (1, $x);
SQL
$c->await_equal;

my $s = $n1->session;
$s->query("SET paxos.row_locks = local; BEGIN; UPDATE parent SET u = $y");
$n1->held_back(sub {
	$n2->sql("SET paxos.row_locks = local; INSERT INTO child VALUES ($x)");
	my $slot = $n2->sql('SELECT applied FROM paxos.status');
	$s->ask('COMMIT');
	$n2->await_commands($slot);
});
like($s->answer, qr/40001/, 'a change of a referenced key conflicts with a new reference');
$s->close;
is($n2->sql_after_barrier('SELECT count(*) FROM child JOIN parent USING (u)'), 1, 'the foreign key holds');

for ([ 'uuid UNIQUE', $x, $y, 'NULL' ], [ 'int UNIQUE NULLS NOT DISTINCT', 'NULL', -3, 0 ])
{
	my ($type, $one, $two, $spare) = @$_;
	my $logged = $n2->log_size;
	$n1->sql("DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, u $type) USING paxos; INSERT INTO t VALUES (1, $one), (2, $two)");
	$n1->sql("BEGIN; UPDATE t SET u = $spare WHERE id = 1; UPDATE t SET u = $one WHERE id = 2; UPDATE t SET u = $two WHERE id = 1; COMMIT");
	$c->same_everywhere('TABLE t ORDER BY id', "$type: two rows exchange their values");
	unlike($n2->log_since($logged), qr/duplicate key/, "$type: the other node has met no error");
}

$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE TEXT SEARCH CONFIGURATION words (COPY = simple);
CREATE TABLE doc (body text, v tsvector GENERATED ALWAYS AS (to_tsvector('words', body)) STORED);
INSERT INTO doc VALUES ('cats');
ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR asciiword WITH english_stem;
INSERT INTO doc VALUES ('cats');
DELETE FROM doc WHERE v @@ 'cat'::tsquery;
SQL
is($n2->sql_after_barrier('SELECT v FROM doc'), q{'cats':1}, 'the other node deletes the same row of a table without a key');
done_testing;
