# All nodes draw from a sequence while its mode and options are changed.  No number comes twice.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 3, conf => "paxos.ddl = 'database'");
$cluster->await_followers;
my ($one, $two) = $cluster->nodes;
$one->sql('SET paxos.sequences = interleaved; CREATE SEQUENCE s; CREATE TABLE t (id bigserial PRIMARY KEY)');
$cluster->await_equal;

my @sessions = map { $_->session } $cluster->nodes;
my $draws = "SELECT nextval('s'); INSERT INTO t DEFAULT VALUES RETURNING 'row' || id;\n" x 25;
my @changes = (
	q{SELECT paxos_set_sequence_mode('%s', 'ordered')},
	'ALTER SEQUENCE %s CACHE 3',
	'ALTER SEQUENCE %s INCREMENT 2',
	'ALTER SEQUENCE %s INCREMENT 1 CACHE 1',
	q{SELECT paxos_set_sequence_mode('%s', 'interleaved')});
my (%seen, @errors);
for my $change (@changes, @changes)
{
	$_->ask($draws) for @sessions;
	$two->sql(join ';', map { sprintf $change, $_ } qw(s t_id_seq));
	for my $line (map { split /\n/, $_->answer } @sessions)
	{
		$seen{$line}++ if $line =~ /^(?:row)?\d+$/;
		push @errors, $line if $line =~ /^(?:ERROR|FATAL)/;
	}
}
cmp_ok(scalar keys %seen, '>', 1000, 'most calls have succeeded');
is(join(' ', grep { $seen{$_} > 1 } keys %seen), '', 'no number has come twice');

# A call that was planned before the first sequence became ordered is rejected (docs/limits.md).
is(join("\n", grep { !/ 0A000: ordered sequence "s" cannot be used/ } @errors), '', 'there were no other errors');
$cluster->same_everywhere('SELECT count(*), sum(id) FROM t', 'the nodes are equal');

done_testing();
