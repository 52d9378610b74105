# The SQL of README.md, docs/tutorial.md and docs/whole-database.md, run on three nodes.  Every
# statement must give the output that its page shows.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my (@steps, $in);
for my $page ('README.md', 'docs/whole-database.md', 'docs/locks.md', 'docs/tutorial.md')
{
	# Each page begins with a new cluster.  The tutorial continues the demo, which replicates the whole server.
	push @steps, { action => 'new' };
	push @steps, { node => 1, sql => 'SELECT paxos_replicate_server();', says => '' } if $page =~ /tutorial/;
	open my $f, '<', "$FindBin::RealBin/../../../$page" or die "$page: $!";
	while (<$f>)
	{
		push @steps, { action => 'new' } if /^## Replicating only some tables/;
		if (m{^scripts/demo (kill|revive) (\d)$}) { push @steps, { action => $1, node => $2 } }
		if (/^```sql/) { $in = 1; next }
		if (/^```/) { $in = 0; next }
		next unless $in;
		if (/^node(\d)=# (.*)$/) { push @steps, { node => $1, sql => $2, says => '' } }
		else { $steps[-1]{says} .= $_ }
	}
	close $f;
}
cmp_ok(scalar(@steps), '>', 25, 'the pages have ' . @steps . ' statements');

# Spaces at the ends of lines and the width of columns are layout.
sub plain
{
	my ($s) = @_;
	$s =~ s/^(LOCATION|HINT|DETAIL):.*$//mg;
	$s =~ s/-+/-/g;
	$s =~ s/[ \t]+/ /g;
	$s =~ s/^ | $//mg;
	$s =~ s/\n+/\n/g;
	$s =~ s/^\n|\n\z//g;
	return $s;
}

my $c;
for my $s (@steps)
{
	if (($s->{action} // '') eq 'new')
	{
		$c->stop_all if $c;
		$c = PaxosCluster->new(nodes => 3, conf => "paxos.max_databases = 1\nmax_connections = 75\nmax_worker_processes = 20");
		$c->await_followers;
		next;
	}
	if (($s->{sql} // '') =~ /^CREATE EXTENSION paxos_ext; +-- on every node$/)
	{
		$c->stop_all;
		$c = PaxosCluster->new(nodes => 3, extension => 0, form => 0);
		is($_->sql($s->{sql}), '', "node$_->{number}=# $s->{sql}") for $c->nodes;
		next;
	}
	my $node = $c->node($s->{node});
	if (($s->{sql} // '') =~ /paxos_create_cluster/)
	{
		like($node->sql($s->{sql} =~ s/host=node(\d) dbname=app/$c->node($1)->conninfo/ger), qr/^[-\da-f]{36}$/, $s->{sql});
		next;
	}
	if (($s->{sql} // '') =~ /-- returns (.*)$/)
	{
		my $result = $1;
		is($node->sql($s->{sql}), $result, "node$s->{node}=# $s->{sql}");
		next;
	}
	if ($s->{action})
	{
		if ($s->{action} eq 'kill') { $node->kill9 }
		else { $node->start; $node->poll_sql('SELECT can_write FROM paxos_health()') }
		next;
	}
	# As a person would: the statement before has arrived here too.
	$c->await_equal;
	my $r = $node->try("\\pset format aligned\n\\pset tuples_only off\n\\pset footer off\n\\set VERBOSITY default\n$s->{sql}");
	my $got = $r->{out} . $r->{err};
	$got =~ s/^(Output format is|Tuples only is|Default footer is).*\n?//mg;
	$got =~ s/^psql:[^ ]* //mg;
	$got =~ s/^ paxos_(?:un)?replicate_(?:database|server) *\n-+\n//m;	# the pages omit a void result
	is(plain($got), plain($s->{says}), "node$s->{node}=# $s->{sql}");
}
done_testing;
