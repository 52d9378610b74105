# MediaWiki with an instance on each node of a replicated database.  Through each instance, a user
# appends to one common page, and creates pages in one common category.  The history of the page
# must be in the order of the edits, and the counters that all edits share must be right.
use strict;
use warnings;
use FindBin;
use lib $FindBin::Bin;
use Application qw(cluster serve in_parallel in_three_rounds succeeds);
use HTTP::Tiny;
use JSON::PP;
use PaxosCluster;
use Program qw(spew start);
use Test::More;

my $wiki = '/usr/share/mediawiki';
plan skip_all => 'MediaWiki is not installed' if !-d $wiki;

my $EDITS = 4;    # of each kind, by each user in each round
my $c = cluster();
$_->{web} = PaxosCluster::free_port() for $c->nodes;
my $first = $c->node(1);
{
	local $ENV{MW_CONFIG_FILE} = "$c->{dir}/LocalSettings.php";
	succeeds('the installer runs', start($first, 'php', "$wiki/maintenance/install.php", '--confpath', $c->{dir},
		qw(--dbtype postgres --dbserver 127.0.0.1 --dbname app --dbuser app --dbpass unused --dbport), $first->{port},
		'--server', "http://127.0.0.1:$first->{web}", '--scriptpath', '', qw(--skins Vector --pass long-enough-for-it Wiki Admin)));
}
for my $node ($c->nodes)
{
	spew($c, "settings$node->{number}.php", <<"END");
<?php
require '$c->{dir}/LocalSettings.php';
\$wgDBport = '$node->{port}';
\$wgServer = 'http://127.0.0.1:$node->{web}';
\$wgCacheDirectory = '$c->{dir}/cache';
\$wgPingback = false;
\$wgEnableEmail = false;
\$wgRateLimits = [];
\$wgShowExceptionDetails = true;
END
	local $ENV{MW_CONFIG_FILE} = "$c->{dir}/settings$node->{number}.php";
	serve($node, 'php', '-S', "127.0.0.1:$node->{web}", '-t', $wiki);
}

sub api
{
	my ($node, %form) = @_;
	my $r = HTTP::Tiny->new(timeout => 120, no_proxy => '127.0.0.1')
	  ->post_form("http://127.0.0.1:$node->{web}/api.php", { %form, format => 'json', formatversion => 2 });
	die "HTTP $r->{status}: " . substr($r->{content}, 0, 500) . "\n" if !$r->{success};
	return decode_json($r->{content});
}

# Returns the new revision, or undef after an edit conflict, which is the wiki's own answer to concurrent edits.
sub try_edit
{
	my ($node, %form) = @_;
	my $r = api($node, action => 'edit', token => '+\\', %form);
	return if ($r->{error}{code} // '') eq 'editconflict';
	return $r->{edit}{newrevid} // die substr($r->{error}{info} // encode_json($r), 0, 500) . "\n";
}

sub create
{
	my ($node, $title, $text) = @_;
	return try_edit($node, title => $title, text => $text) // die "edit conflict on the new page $title\n";
}

sub page { my ($node, %form) = @_; return api($node, action => 'query', %form)->{query}{pages}[0]; }

# Without a base revision, MediaWiki overwrites a concurrent edit of the same user or second, on one server, too.
sub append
{
	my ($node, $title, $line) = @_;
	my $revision;
	until (defined $revision)
	{
		my $base = page($node, titles => $title, prop => 'revisions', rvprop => 'ids|content')->{revisions}[0];
		$revision = try_edit($node, title => $title, text => "$base->{content}\n$line", baserevid => $base->{revid}, summary => $line);
	}
	return $revision;
}

PaxosCluster::poll('an instance answers', sub { api($_, action => 'query') }) for $c->nodes;
create($first, 'Common', 'start');

# MediaWiki inserts a category that it has not found, so its first two pages can collide on one server, too.
create($first, 'First', '[[Category:All]]');
$first->poll_sql(q{SELECT count(*) FROM mediawiki.category WHERE cat_title = 'All'}, 1);

my @appended;
in_three_rounds($c, sub { $c->await_leader }, sub {
	my ($round, @nodes) = @_;
	my @said = in_parallel(sub {
		my ($node) = @_;
		my ($other) = grep { $_ != $node } @nodes;
		my @lines;
		for my $line (map { "$round $node->{number} $_" } 1 .. $EDITS)
		{
			my $revision = append($node, 'Common', $line);
			die "another instance does not have revision $revision\n" if page($other, titles => 'Common', prop => 'info')->{lastrevid} < $revision;
			create($node, "Page $line", '[[Common]] [[Category:All]]');
			push @lines, "appended $line";
		}
		return @lines;
	}, @nodes);
	is(join("\n", grep { !/^appended / } @said), '', "$round: every edit succeeds, and is at once seen through another instance");
	push @appended, map { /^appended (.*)/ } @said;

	my @history = @{ page($nodes[-1], titles => 'Common', prop => 'revisions', rvlimit => 'max', rvdir => 'newer', rvprop => 'ids|comment')->{revisions} };
	my (undef, @text) = split /\n/, page($nodes[0], titles => 'Common', prop => 'revisions', rvprop => 'content')->{revisions}[0]{content};
	is_deeply([ sort @text ], [ sort @appended ], "$round: the page has each appended line once");
	is_deeply([ map { $_->{parentid} } @history[ 1 .. $#history ] ], [ map { $_->{revid} } @history[ 0 .. $#history - 1 ] ],
		"$round: each revision in its history follows its parent");
	is_deeply([ map { $_->{revid} } @history ], [ sort { $a <=> $b } map { $_->{revid} } @history ], "$round: ... and has a higher number");
});

{
	local $ENV{MW_CONFIG_FILE} = "$c->{dir}/settings2.php";
	succeeds('the remaining jobs run', start($first, 'php', "$wiki/maintenance/runJobs.php"));
}
is(page($_, titles => 'Category:All', prop => 'categoryinfo')->{categoryinfo}{pages}, @appended + 1, "instance $_->{number}: the category has counted every page")
  for $c->nodes;
is($c->same_everywhere('SELECT (SELECT sum(ss_total_edits) FROM mediawiki.site_stats) - (SELECT count(*) FROM mediawiki.revision)', 'the nodes are equal'),
	0, 'the statistics have counted every edit');

done_testing();
