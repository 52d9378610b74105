# PostgreSQL reports a missing locale like a bad value.  A node that lacks one must not take that for the result of the
# command, and go on without it (paxos_error_is_ambiguous).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $model = '/usr/lib/locale/C.utf8';
plan skip_all => "needs $model" if !-d $model;
my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$c->await_equal;

# Each node gets its own directory of locales.
sub locales { my ($node) = @_; return $node->datadir . '/../locales'; }

sub start_with
{
	my ($node, @names) = @_;
	mkdir locales($node);
	symlink $model, locales($node) . "/$_" for @names;
	local $ENV{LOCPATH} = locales($node);
	$node->stop if $node->{running};
	$node->start;
	return;
}

start_with($_, qw(xx_XX.utf8 yy_YY.utf8)) for $n1, $n2;
for my $case (['xx_XX.utf8', q{CREATE COLLATION c (locale = '%s')}, q{to_regcollation('c')}],
	['yy_YY.utf8', q{CREATE FUNCTION f() RETURNS int SET lc_time = '%s' RETURN 1}, q{to_regproc('f')}])
{
	my ($locale, $ddl, $object) = @$case;
	$n3->stop;
	$c->await_leader;
	$n1->sql(sprintf $ddl, $locale);
	start_with($n3);
	my $alarm = q{SELECT alarm FROM paxos.alarms WHERE alarm IN ('stuck', 'divergence')};
	$n3->poll_sql("SELECT EXISTS ($alarm)");
	is($n3->sql($alarm), 'stuck', "the node stops without $locale");
	start_with($n3, $locale);
	$c->await_equal;
	is($n3->sql("SELECT $object IS NOT NULL"), 't', 'and goes on with it');
}

done_testing;
