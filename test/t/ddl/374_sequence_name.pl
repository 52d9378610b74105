# SEQUENCE NAME specifies the name of the sequence of a new identity column (src/features/sequences/identity_name.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my $sequences = q{SELECT string_agg(sequence_name, ' ' ORDER BY sequence_name) FROM
	(SELECT relname::text FROM pg_class WHERE relkind = 'S' AND relnamespace = 'public'::regnamespace) s (sequence_name)};

sub identity
{
	my ($name) = @_;
	return "int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME $name START 5)";
}

for my $mode ('interleaved', 'ordered')
{
	$n1->sql('SELECT paxos_replicate_database()') if $mode eq 'ordered';
	$n1->sql($_)
	  for 'CREATE TABLE t (k ' . identity('one') . ' PRIMARY KEY, usual ' . identity('t_usual_seq') . ') USING paxos',
	  'CREATE TABLE IF NOT EXISTS t (k ' . identity('skipped') . ') USING paxos',
	  'CREATE TABLE p (k ' . identity('parted') . ') PARTITION BY LIST (k) USING paxos',
	  'ALTER TABLE t ADD a ' . identity('"Two"'),
	  'INSERT INTO t DEFAULT VALUES',
	  'BEGIN; ALTER TABLE t ADD b ' . identity('public.three') . ', ADD IF NOT EXISTS a ' . identity('skipped') . '; COMMIT';
	$n1->fails('CREATE TABLE u (k ' . identity('one') . ') USING paxos', '42P07', qr/"one" already exists/, "$mode: a name that is taken");
	$n1->fails('ALTER TABLE t ADD c ' . identity('paxos.x'), '55000', qr/same schema/, "$mode: another schema");
	$n1->fails('ALTER TABLE t ADD c ' . identity('x SEQUENCE NAME y'), '42601', qr/redundant/, "$mode: two names");
	is($c->same_everywhere($sequences, "$mode: the nodes agree"), 'Two one parted t_usual_seq three', "$mode: the names");
	is($n2->sql('INSERT INTO t DEFAULT VALUES; SELECT count(DISTINCT b), min(b) >= 5 FROM t'), '2|t', "$mode: another node draws from them");
	$n1->sql_after_barrier('DROP TABLE t, p');
}
$n1->sql('CREATE TABLE x (a ' . identity('x_b_seq') . ', b ' . identity('x_a_seq') . ')');
is($n2->sql(q{SELECT pg_get_serial_sequence('x', 'a')}), 'public.x_b_seq', "another column's default name");
done_testing;
