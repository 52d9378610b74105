# Clients that take locks and count under them, in short, while they are stopped for longer than their
# sessions live and a server is killed (test/torture/locks.c).  The long form is `make torture`.
#
# Fails without: the fence (leases/fence.c), a token that grows from holder to holder, and each of the checks
# of TortureLocks.pm.
# Takes long.
use strict;
use warnings;
use File::Basename;
use lib dirname(__FILE__) . '/../../torture';
use PaxosCluster;
use Test::More;
use TortureLocks;

my $bin = dirname($ENV{PAXOS_LOAD});
my $c = PaxosCluster->new(nodes => 3, impatient => 1);
my ($leader) = $c->await_followers;
my ($killed) = grep { $_ != $leader } $c->nodes;
my $dir = $c->{dir};
my @conninfos = map { ('--conninfo', $_->conninfo) } $c->nodes;

is(system("$bin/locks", '--setup', @conninfos), 0, 'tables are made');
$c->await_equal;
my @clients;
for my $n ($c->nodes)
{
	my $pid = fork() // die "fork: $!";
	if ($pid == 0)
	{
		open STDOUT, '>', "$dir/locks$n->{number}.out";
		exec "$bin/locks", '--history', "$dir/locks$n->{number}", '--seed', 7, '--home', $n->{number}, @conninfos or POSIX::_exit(127);
	}
	push @clients, $pid;
}
my @histories = map { "$dir/locks$_->{number}" } $c->nodes;
sub history { return join "\n", map { PaxosCluster::Node::slurp($_) } @histories }
sub locks { my ($client) = @_; return scalar(() = history() =~ /^g $client /mg) }

# Each in turn is stopped when it has a lock, until another one has that.
for my $i (1 .. 3)
{
	my $pid = $clients[ $i - 1 ];
	my $before = locks(1000 * $i);
	PaxosCluster::poll("client $i gets a lock", sub { locks(1000 * $i) > $before });
	kill 'STOP', $pid;
	$killed->kill9 if $i == 2;
	my $others = join '|', map { 1000 * $_ } grep { $_ != $i } 1 .. 3;
	my %had = map { $_ => scalar(() = history() =~ /^g (?:$others) \d+ $_ /mg) } qw(l0 l1);
	PaxosCluster::poll('others get every lock', sub { my $h = history(); !grep { (() = $h =~ /^g (?:$others) \d+ $_ /mg) <= $had{$_} } qw(l0 l1) });
	kill 'CONT', $pid;
	$killed->start if $i == 2;
}
kill 'TERM', @clients;
waitpid $_, 0 for @clients;
note(PaxosCluster::Node::slurp("$dir/locks$_->{number}.out")) for $c->nodes;

# ---- what is right --------------------------------------------------------------------------------------
my ($n1) = $c->nodes;
$n1->sql('UPDATE torture_clings SET lets_go = true');
$_->poll_sql('SELECT (SELECT count(*) FROM paxos.session) + (SELECT count(*) FROM paxos.lock)', 0) for $c->nodes;
pass('sessions have gone with their clients, and locks with their sessions');
$c->same_everywhere('SELECT * FROM torture_turn ORDER BY element', 'the nodes are equal');

sub rows { my ($n, $table) = @_; return [ map { [ split /\|/ ] } split /\n/, $n->sql("SELECT element, lock, n, token FROM $table") ] }
my %is = (
	histories => \@histories,
	stores => { map { $_ => "$dir/store.$_" } qw(l0 l1) },
	rows => { all => rows($n1, 'torture_turn'), map { $_->{number} => rows($_, 'torture_turn_here') } $c->nodes });
my ($found, $figures) = TortureLocks::check(%is);
ok($_->[0], $_->[1]) or diag(join "\n", @$_[ 2 .. $#$_ ]) for @$found;
diag('report: ', join ' ', map { "$_=$figures->{$_}" } sort keys %$figures);
cmp_ok($figures->{acknowledged}, '>', 30, 'clients have counted');

# ---- what is wrong --------------------------------------------------------------------------------------
# A history with one more line, or other rows of the consensus table.
# Of one who never gave it back, and after whom somebody else had it.
my @grants = sort { $a->[6] <=> $b->[6] } map { [ split / / ] } grep { /^g/ } split /\n/, history();
my %given_back = map { $_ => 1 } history() =~ /^u (\d+) /mg;
my ($kept) = grep { my $g = $_; !$given_back{ $g->[4] } && grep { $_->[3] eq $g->[3] && $_->[4] ne $g->[4] && $_->[5] > $g->[6] } @grants } @grants;
my (undef, $client, $session, $lock, $token, $asked, $got) = @$kept;
my $later = $got + 3_600_000_000;
my @rows = sort { $a->[1] cmp $b->[1] || $a->[2] <=> $b->[2] } @{ $is{rows}{all} };
my ($first, $second) = @rows;
my %wrong = (
	"g 9 $session $lock $token $asked $got" => qr/each token is of one lock and one client/,
	"p $session $asked $later" => qr/no lock is certain for two clients/,
	"w $client $lock $token all 1 1 $asked $got failed 55P03\ng $client $session $lock $token $later $later" => qr/a lock that is said to be lost/,
	"w $client $lock $token store 2 1 $asked $got ok -" => qr/in the store outside/,
	'a number is missing' => [ @rows[ 1 .. $#rows ] ],
	'one is there twice' => [ @rows, [ @$first[ 0, 1 ], $second->[2], $first->[3] ] ],
	'one is behind a higher token' => [ $first, [ @$second[ 0 .. 2 ], $first->[3] - 1 ], @rows[ 2 .. $#rows ] ],
	'one that nobody wrote' => [ @rows, [ 77, 'l9', 1, $token ] ]);
for my $what (sort keys %wrong)
{
	my %other = (%is, rows => { %{ $is{rows} } });
	if (ref $wrong{$what} eq 'ARRAY') { $other{rows}{all} = $wrong{$what}; }
	else
	{
		open my $f, '>', "$dir/more" or die $!;
		print $f "$what\n";
		close $f;
		$other{histories} = [ @histories, "$dir/more" ];
	}
	my ($said) = TortureLocks::check(%other);
	my $expected = ref $wrong{$what} eq 'ARRAY' ? qr/in the consensus table/ : $wrong{$what};
	is(join(', ', map { $_->[1] } grep { !$_->[0] && $_->[1] !~ $expected } @$said), '', "nothing else is found: $what");
	ok((grep { !$_->[0] && $_->[1] =~ $expected } @$said), "found: $what");
}
done_testing;
