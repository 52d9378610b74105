# An interleaved sequence becomes ordered under a statement that was planned before, and has not drawn a number yet.
# With paxos.row_locks = local, the change does not wait for the statement.
use strict;
use warnings;
use PaxosCluster;
use PaxosLocks;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 2, conf => "paxos.ddl = 'database'\npaxos.sequences = interleaved");
$cluster->await_leader;
my ($one, $two) = $cluster->nodes;
$one->sql(<<'END');
CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, v int);
CREATE TABLE p (id serial, v int) PARTITION BY LIST (v);
CREATE TABLE p1 PARTITION OF p DEFAULT;
CREATE TABLE u (id int GENERATED ALWAYS AS IDENTITY, v int);
CREATE FUNCTION pass() RETURNS int LANGUAGE plpgsql AS $$BEGIN PERFORM FROM gate; RETURN 0; END$$;
END
$cluster->await_equal;
$two->sql('CREATE TABLE gate () USING heap');
my ($gate, $writer, $reader) = map { $two->session } 1 .. 3;

sub begin_insert
{
	my ($table) = @_;
	$gate->query('BEGIN; LOCK gate');
	$writer->ask("INSERT INTO $table (v) SELECT v FROM pass() v, generate_series(1, 3)");
	await_lock($two, 'gate', 'AccessShareLock', 0);
	return;
}

sub numbers_differ
{
	my ($table) = @_;
	$one->sql("INSERT INTO $table (v) SELECT generate_series(1, 5)");
	return is($one->sql("SELECT count(*) - count(DISTINCT id) FROM $table"), 0, "$table has no number twice");
}

# The first ordered sequence of the database is the one that plans do not expect.
$reader->query('BEGIN; SELECT FROM t');
begin_insert('t');
$one->sql("SET paxos.row_locks = local; SELECT paxos_set_sequence_mode('t_id_seq', 'ordered')");
$two->sql('SELECT paxos_barrier()');
$gate->query('COMMIT');
$writer->answer;
numbers_differ('t');
is($reader->query('SELECT 1; COMMIT'), 1, 'a reader is left alone');
$one->sql("SET paxos.row_locks = local; SELECT paxos_set_sequence_mode('t_id_seq', 'interleaved')");
$cluster->await_equal;

$writer = $two->session;
begin_insert('p1');
$one->sql("SET paxos.row_locks = local; SELECT paxos_set_sequence_mode('p_id_seq', 'ordered')");
$two->sql('SELECT paxos_barrier()');
$gate->query('COMMIT');
unlike($writer->answer, qr/0A000/, 'a writer of a partition does not get to use the local relation');
numbers_differ('p');

$writer = $two->session;
my $changer = $one->session;
begin_insert('u');
$changer->ask("SELECT paxos_set_sequence_mode('u_id_seq', 'ordered')");
await_lock($two, 'u', 'ShareRowExclusiveLock', 0);
$gate->query('COMMIT');
is($writer->answer . $changer->answer, 't', 'by default the change waits for the writer');
numbers_differ('u');

done_testing();
