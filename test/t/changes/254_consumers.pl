# Consumers that keep a copy of two tables while others write, servers are killed, and each answer may be
# asked of another node.  Every change is looked at: a row that comes was not there, one that is changed or
# goes is as the copy has it.  So a change that is missed, repeated, or out of order shows at once.
# Takes long.
use strict;
use warnings;
use JSON::PP;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$c->load_table;
$n[0]->sql('CREATE TABLE item (id int PRIMARY KEY, n int) USING paxos');
my %consumer = map { $_ => { position => $n[0]->sql("SELECT paxos_record_changes('$_', '1 day')"), rows => {}, wrong => [], asked => 0, changes => 0 } } qw(item load_rows);
$n[0]->sql('INSERT INTO item SELECT i, 0 FROM generate_series(1, 60) i');
$c->await_equal;

my $json = JSON::PP->new->canonical->allow_nonref;
my %key = (item => sub { $_[0]{id} }, load_rows => sub { "$_[0]{client} $_[0]{op}" });

# What is between two answers is what a program that is killed finds again: the copy and the position.
sub follow
{
	my ($table, $node) = @_;
	my $k = $consumer{$table};
	my $r = $node->try("SELECT position, op, coalesce(old, 'null'), coalesce(new, 'null') FROM paxos_changes('$table', $k->{position}, most => 50, wait => '20ms')");
	return if !$r->{ok};
	my @rows = map { [ split /\|/, $_, 4 ] } split /\n/, $r->{out};
	return if !@rows || $rows[-1][1] ne 'P';	# cut off: nothing of it counts
	$k->{asked}++;
	for (@rows)
	{
		my (undef, $op, $old, $new) = @$_;
		last if $op eq 'P';
		$k->{changes}++;
		my ($before, $after) = map { $json->decode($_) } $old, $new;
		my $id = $key{$table}->($before // $after);
		push @{ $k->{wrong} }, "$op $old $new, and the copy has " . ($k->{rows}{$id} // 'nothing') if ($k->{rows}{$id} // '') ne ($before ? $json->encode($before) : '');
		delete $k->{rows}{$id};
		$k->{rows}{ $key{$table}->($after) } = $json->encode($after) if $after;
	}
	$k->{position} = $rows[-1][0];
	return 1;
}

my $sets = $c->start_load(clients => 1, statement => q{WITH moved AS (UPDATE item SET id = CASE WHEN id % 5 = 0 THEN -id ELSE id END, n = n + 1 WHERE abs(id) % 12 = ($1::int + $2::int) % 12 RETURNING 1) SELECT count(*) > 0 FROM moved});
my $keyed = $c->start_load(clients => 1, statement => $PaxosCluster::LOAD_INSERT);
for my $round (0 .. 5)
{
	my $victim = $n[ $round % 3 ];
	my $began = PaxosCluster::now();
	$c->await_acknowledged($_, 20, $began) for $sets, $keyed;
	$victim->kill9;
	my @alive = $c->alive;
	follow($_ % 2 ? 'item' : 'load_rows', $alive[ int($_ / 2) % 2 ]) for 1 .. 8;
	$victim->start;
	# the one that has been away is asked at once
	follow($_, $victim) for qw(item load_rows);
}
$c->finish_load($_) for $sets, $keyed;
$c->await_equal;

for my $table (sort keys %consumer)
{
	my $k = $consumer{$table};
	my $end = $n[0]->sql('SELECT paxos_snapshot_position()');
	while ((my $from = $k->{position}) < $end)
	{
		PaxosCluster::poll("the copy of $table advances", sub { follow($table, $n[ $k->{asked} % 3 ]); return $k->{position} > $from });
	}
	is(join("\n", @{ $k->{wrong} }[ 0 .. ($#{ $k->{wrong} } > 4 ? 4 : $#{ $k->{wrong} }) ]), '', "$table: each of $k->{changes} changes was the next one");
	my $copy = join "\n", sort values %{ $k->{rows} };
	for (@n)
	{
		my $rows = join "\n", sort map { $json->encode($json->decode($_)) } split /\n/, $_->sql("SELECT to_jsonb(t) FROM $table t");
		is($copy, $rows, "$table: the copy is the table of node " . $_->id);
	}
}
done_testing;
