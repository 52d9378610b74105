# Gitea with an instance on each node of a replicated database.  Through each instance, a user opens
# issues in one repository, and comments on its first issue.  Gitea numbers the issues with a counter
# in the database.
#
# Debian has no package of Gitea.  The test runs if the program is in PATH, as after:
#	micromamba create -p DIRECTORY -c conda-forge gitea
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

plan skip_all => 'Gitea is not installed' if !grep { -x "$_/gitea" } split /:/, $ENV{PATH};

my $ISSUES = 12;    # by each user in each round
my $c = cluster();
my $first = $c->node(1);
for my $node ($c->nodes)
{
	$node->{web} = PaxosCluster::free_port();
	spew($c, "gitea$node->{number}.ini", <<"END");
WORK_PATH = $node->{dir}
[database]
DB_TYPE = postgres
HOST = 127.0.0.1:$node->{port}
NAME = app
USER = app
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = $node->{web}
DISABLE_SSH = true
OFFLINE_MODE = true
[repository]
ROOT = $c->{dir}/repositories
[security]
INSTALL_LOCK = true
[indexer]
ISSUE_INDEXER_TYPE = db
[cron.update_checker]
ENABLED = false
END
}

sub gitea { my ($node, @arguments) = @_; return ('gitea', '--config', "$c->{dir}/gitea$node->{number}.ini", @arguments); }

succeeds('it creates its tables', start($first, gitea($first, 'migrate')));
my ($token) = succeeds('... and a user', start($first, gitea($c->node(2), qw(admin user create --username ada --email ada@example.org),
	qw(--random-password --must-change-password=false --access-token)))) =~ /\b([0-9a-f]{40})\b/;

sub api
{
	my ($node, $method, $path, $body) = @_;
	my $r = HTTP::Tiny->new(timeout => 120, no_proxy => '127.0.0.1')->request($method, "http://127.0.0.1:$node->{web}/api/v1$path",
		{ headers => { Authorization => "token $token", 'Content-Type' => 'application/json' }, $body ? (content => encode_json($body)) : () });
	die "$method $path: HTTP $r->{status}: $r->{content}\n" if !$r->{success};
	return decode_json($r->{content});
}

for my $node ($c->nodes)
{
	serve($node, gitea($node, 'web'));
	PaxosCluster::poll('an instance answers', sub { api($node, GET => '/user') });
}
api($first, POST => '/user/repos', { name => 'work' });
my $issues = '/repos/ada/work/issues';
my @numbers = api($first, POST => $issues, { title => 'first' })->{number};

in_three_rounds($c, sub { $c->await_leader }, sub {
	my ($round, @nodes) = @_;

	# The pool of an instance whose node was killed has broken connections.
	PaxosCluster::poll('an instance has reconnected', sub { api($_, GET => '/user') }) for @nodes;
	my @said = in_parallel(sub {
		my ($node) = @_;
		my ($other) = grep { $_ != $node } @nodes;
		my @opened;
		for (1 .. $ISSUES)
		{
			push @opened, api($node, POST => $issues, { title => $round })->{number};
			api($other, GET => "$issues/$opened[-1]");
			api($node, POST => "$issues/1/comments", { body => "opened $opened[-1]" });
		}
		return @opened;
	}, @nodes);
	is(join("\n", grep { /\D/ } @said), '', "$round: every request succeeds, and is at once seen through another instance");
	@numbers = sort { $a <=> $b } @numbers, grep { !/\D/ } @said;
	is_deeply(\@numbers, [ 1 .. @numbers ], "$round: the issues are numbered without gaps");
	is(scalar @{ api($nodes[0], GET => "$issues/1/comments") }, $#numbers, "$round: every comment is there");
});

is($c->same_everywhere('SELECT count(*), max(index) FROM issue', 'the nodes are equal'), join('|', (scalar @numbers) x 2), '... and have every issue');

done_testing();
