# The SQL of README.md, docs/tutorial.md and docs/whole-database.md, run on three nodes.  Every
# statement must give the output that its page shows.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my (@steps, $in);
for my $page ('README.md', 'docs/whole-database.md', 'docs/tutorial.md')
{
	# The tutorial continues the demo, whose database is replicated.
	push @steps, { node => 1, sql => 'SELECT paxos_replicate_database();', says => '' } if $page =~ /tutorial/;
	open my $f, '<', "$FindBin::RealBin/../../../$page" or die "$page: $!";
	while (<$f>)
	{
		push @steps, { node => 1, sql => 'SELECT paxos_unreplicate_database();', says => '' } if /^## Replicating only some tables/;
		if (m{^scripts/demo (kill|revive) (\d)$}) { push @steps, { action => $1, node => $2 } }
		if (/^```sql/) { $in = 1; next }
		if (/^```/) { $in = 0; next }
		next unless $in;
		if (/^node(\d)=# (.*)$/) { push @steps, { node => $1, sql => $2, says => '' } }
		else { $steps[-1]{says} .= $_ }
	}
	close $f;

	# Each page begins without these tables, and with the built-in defaults.
	push @steps, { node => 1, sql => 'SET client_min_messages = warning; DROP TABLE IF EXISTS seat, job;', says => '' },
	  { node => 1, sql => 'SELECT paxos_unreplicate_database();', says => '' };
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

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
for my $s (@steps)
{
	my $node = $c->node($s->{node});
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
	$got =~ s/^ paxos_(?:un)?replicate_database *\n-+\n//m;	# the pages omit a void result
	is(plain($got), plain($s->{says}), "node$s->{node}=# $s->{sql}");
}
done_testing;
