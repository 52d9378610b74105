# Pipelines of the extended protocol: the writing functions in one are part of its
# transaction.  Only a call that is followed by a Sync takes the fast path (src/features/keyed/call.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
$n->sql("CREATE TABLE plain (v int)");

# Runs statements in one pipeline; what pgbench says.
sub pipeline
{
	my @statements = @_;
	my $file = $n->{dir} . '/pipeline.sql';
	open my $f, '>', $file or die "$file: $!";
	print $f join("\n", '\startpipeline', (map { "$_;" } @statements), '\endpipeline'), "\n";
	close $f;
	return scalar `$PaxosCluster::BINDIR/pgbench -h 127.0.0.1 -p $n->{port} -U postgres -n -f $file -t 1 -M extended postgres 2>&1`;
}

unlike(pipeline("SELECT paxos_kv_put('a', '1')", "SELECT paxos_kv_cas('a', '1', '2')", "SELECT paxos_kv_cas('a', '2', '3')"),
	qr/ERROR/, 'writing functions in a pipeline');
is($n->sql("SELECT paxos_kv_get('a')"), 3, 'each is done, in order');

like(pipeline("SELECT paxos_kv_put('a', '4')", "SELECT 1 / 0"), qr/ERROR: +division by zero/, 'an error after one');
is($n->sql("SELECT paxos_kv_get('a')"), 3, 'rolls it back');

like(pipeline("INSERT INTO plain VALUES (2)", "SELECT paxos_kv_put('a', '5')"), qr/ERROR: +cannot change consensus tables and local tables/,
	'after an open statement it is part of that transaction');
is($n->sql("SELECT paxos_kv_get('a'), count(*) FROM plain"), '3|0', 'and neither is done');

# On an absent row, only the fast path has a slot.
my $script = "$n->{dir}/call.sql";
open my $file, '>', $script or die "$script: $!";
print $file qq{\\set k 7\nSELECT slot FROM paxos_kv_delete(:k) \\gset\n\\set one :slot / :slot\n};
close $file;
like(scalar `$PaxosCluster::BINDIR/pgbench -h 127.0.0.1 -p $n->{port} -U postgres -n -f $script -t 8 -M $_ postgres 2>&1`,
	qr{processed: 8/8}, "a call with a parameter and a Sync takes the fast path: $_") for qw(extended prepared);

done_testing;
