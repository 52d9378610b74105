# In a replicated database, transactions with DDL commit at the same time without 40001, also if they are so large
# that their write sets travel in parts.
#
# Fails if the parts of a set with DDL are dropped when it loses to other DDL (apply/execute_set.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my @n = $c->nodes;
$n[0]->sql('SELECT paxos_replicate_database()');
$n[0]->sql("CREATE TABLE t$_ (id serial PRIMARY KEY, body text)") for 0 .. 2;
my @s = map { $_->session } @n;

# Each node runs the statements on its own table T, and then all commit together.
sub commit_together
{
	my ($statements) = @_;
	my $errors = '';
	for my $round (1 .. 3)
	{
		$errors .= $s[$_]->query("BEGIN; $statements" =~ s/\bT\b/t$_/gr =~ s/\bNEW\b/new${_}_$round/gr) for 0 .. 2;
		$_->ask('COMMIT') for @s;
		$errors .= $_->answer for @s;
	}
	return $errors;
}

my $load = q{INSERT INTO T (body) SELECT repeat('x', 200000) FROM generate_series(1, 4)};
is(commit_together("$load; ALTER TABLE T ADD NEW int; $load"), '', 'large transactions with DDL');
is($c->same_everywhere('SELECT count(*) FROM t1', 'their rows'), 24, 'are applied once');
is(commit_together(q{TRUNCATE T RESTART IDENTITY; INSERT INTO T (body) VALUES ('small')}), '', 'TRUNCATE ... RESTART IDENTITY');
is(commit_together("TRUNCATE T RESTART IDENTITY; $load"), '', 'followed by a large load');
is($c->same_everywhere('SELECT sum(id) FROM t1', 'the numbers'), 10, 'which begins at 1');

done_testing;
