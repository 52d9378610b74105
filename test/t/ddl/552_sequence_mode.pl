# Sequences change between interleaved and ordered, and reach other nodes in snapshots.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 3, conf => "paxos.ddl = 'database'\npaxos.sequences = interleaved");
$cluster->await_followers;
my ($one, $two, $three) = $cluster->nodes;
my $ordered = "SET paxos.sequences = 'ordered';";
$one->sql(<<'END');
CREATE TABLE t (id serial PRIMARY KEY);
CREATE TABLE unused (id int GENERATED ALWAYS AS IDENTITY);
CREATE SEQUENCE down INCREMENT -2;
END
$cluster->await_equal;

sub draw { my ($node, $name) = @_; return $node->sql_after_barrier("SELECT nextval('$name')"); }
sub set_mode { my ($node, $name, $mode) = @_; return $node->sql_after_barrier("SELECT paxos_set_sequence_mode('$name', '$mode')"); }

is($one->sql("$ordered SELECT paxos_sequence_mode('t_id_seq'), nextval('t_id_seq'), nextval('t_id_seq')"),
	'interleaved|1|33', 'the setting does not change an existing sequence');

# These numbers are in no row.
my $highest = $three->sql("SELECT max(nextval('t_id_seq')) FROM generate_series(1, 10)");
my $lowest = $two->sql("SELECT min(nextval('down')) FROM generate_series(1, 10)");
my $early = $two->session;
$early->query('PREPARE add AS INSERT INTO t DEFAULT VALUES RETURNING id; PREPARE next AS SELECT nextval(\'down\')');
$early->query('EXECUTE add; EXPLAIN EXECUTE next');

$one->fails("BEGIN; SELECT paxos_set_sequence_mode('down', 'ordered')", '25001', qr/transaction block/, 'not in a transaction block');
$one->fails("SELECT paxos_set_sequence_mode('down', 'random')", '22023', qr/unrecognized/, 'an unknown mode');
$one->fails("SELECT paxos_set_sequence_mode('t', 'ordered')", '42809', qr/not a replicated sequence/, 'no sequence');
$three->stop;
$one->fails("SELECT paxos_set_sequence_mode('down', 'ordered')", '57P03', qr/does not answer/, 'not without all members');
like($one->try('SELECT paxos_replicate_database()')->{err}, qr/WARNING: .*cannot become ordered/, 'nor for the whole database');
$one->sql('SELECT paxos_unreplicate_database()');
$three->start;
$cluster->await_followers;
is(join('', map { set_mode($two, $_, 'ordered') } qw(down t_id_seq unused_id_seq down)), 'tttf', 'they become ordered');
$cluster->await_equal;

is(draw($one, 't_id_seq'), $highest + 1, 'the first number is above those of all nodes');
is($early->query('EXECUTE add'), $highest + 2, 'an older plan draws the next');
is(draw($one, 'down'), $lowest - 2, 'a descending sequence goes on below');
is($early->query('EXECUTE next'), $lowest - 4, 'in an older plan, too');
is(draw($three, 'unused_id_seq'), 1, 'an unused one begins at its start');

$one->sql(<<"END");
$ordered
CREATE SEQUENCE wheel MINVALUE -1 MAXVALUE 2 START 1 CYCLE;
CREATE TABLE back (id int GENERATED ALWAYS AS IDENTITY (INCREMENT -1 MINVALUE -5 CYCLE));
CREATE TABLE filled (id serial PRIMARY KEY) USING heap;
INSERT INTO filled SELECT FROM generate_series(1, 5);
ALTER TABLE filled SET ACCESS METHOD paxos;
END
is(draw($two, 'filled_id_seq'), 6, 'a local table brings its position along');
is(draw($two, 'wheel') . draw($two, 'back_id_seq'), '1-1', 'two that could not be interleaved');
$one->fails("SELECT paxos_set_sequence_mode('wheel', 'interleaved')", '0A000', qr/cannot be interleaved/, 'and cannot become so');

my $catalog = q{SELECT sequencename, s.start_value, min_value, max_value, increment_by, cycle, last_value, id, version
	FROM pg_sequences s JOIN paxos.ordered_sequence ON relid = sequencename::text::regclass ORDER BY 1};
$cluster->misses_the_log($three, sub {
	set_mode($one, 'down', 'interleaved');
	$one->sql("$ordered ALTER SEQUENCE wheel MAXVALUE 3; CREATE SEQUENCE missed INCREMENT 64; SELECT nextval('missed')");
});
$cluster->same_everywhere($catalog, 'a node that has loaded a snapshot has the same sequences');
is($three->sql("SELECT paxos_sequence_mode('down')"), 'interleaved', 'and modes');
is($three->sql("SELECT nextval('wheel'), nextval('wheel'), nextval('wheel'), nextval('back_id_seq'), nextval('missed')"),
	'2|3|-1|-2|65', 'and goes on without a gap');
my $four = $cluster->add_newcomer('four', cut => 0);
$cluster->same_everywhere($catalog, 'so has a new node');
is(draw($four, 't_id_seq'), $highest + 3, 'which goes on, too');

is(set_mode($four, 't_id_seq', 'interleaved'), 't', 'back to interleaved');
for my $case ([ 't_id_seq', 1, $highest + 3 ], [ 'down', -1, $lowest - 4 ])
{
	my ($name, $direction, $last) = @{$case};
	my %numbers = map { draw($_, $name) => 1 } $cluster->nodes, $cluster->nodes;
	is(scalar(grep { ($_ - $last) * $direction > 0 } keys %numbers), 8, "$name: all nodes draw new and different numbers");
}

$one->sql('ALTER TABLE filled SET ACCESS METHOD heap');
cmp_ok(draw($_, 'filled_id_seq'), '>', 6, 'a table that has become local keeps a position') for $one, $three;

my $modes = 'SELECT string_agg(DISTINCT paxos_sequence_mode(seqrelid), \',\') FROM pg_sequence';
my $before = draw($three, 't_id_seq');
$two->sql('SELECT paxos_replicate_new_objects()');
is($one->sql($modes), 'ordered', 'replicating the database makes all of them ordered');
my $after = draw($one, 't_id_seq');
ok($after > $before && draw($two, 't_id_seq') == $after + 1, 'and they count on');
for my $name (qw(missed t_id_seq))
{
	my $there_and_back = join ', ', map { "paxos_set_sequence_mode('$name', '$_')" } qw(interleaved ordered);
	my $last = draw($one, $name);
	is($two->sql("SELECT $there_and_back, nextval('$name') > $last"), 't|t|t', "$name changes its mode under cluster-wide locks");
}
$two->fails(<<'END', '25001', qr/outlive a rollback/, 'but not after a write');
DO $$BEGIN
	PERFORM paxos_set_sequence_mode('missed', 'interleaved');
	INSERT INTO filled DEFAULT VALUES;
	PERFORM paxos_set_sequence_mode('missed', 'ordered');
END$$
END
$two->sql('SELECT paxos_unreplicate_database()');
is($one->sql("SELECT paxos_sequence_mode('t_id_seq')"), 'ordered', 'paxos_unreplicate_database() leaves the modes as they are');

done_testing();
