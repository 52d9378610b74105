# What docs/clients.md says of several hosts in a connection string, and of what belongs to one node alone:
# the number of a row's version.  And of locks and notifications, which do not.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;

# ---- advisory locks, and paxos_lock() in their place ----------------------------------------------------------------
my @s = map { $_->session } @n;
is(join(' ', map { $_->query('SELECT pg_try_advisory_lock(1)') } @s), 't f f', 'an advisory lock is taken on one node');
$_->ask("SELECT paxos_lock('nightly', '0')") for @s;
my @tokens = map { $_->answer } @s;
my ($holder, @more) = grep { $tokens[$_] =~ /^\d+$/ } 0 .. 2;
ok(defined $holder && !@more, 'paxos_lock() gives it to one') or diag("@tokens");
is($s[$holder]->query("SELECT paxos_unlock($tokens[$holder])"), 't', '... who gives it back');
like($s[ ($holder + 1) % 3 ]->query("SELECT paxos_lock('nightly')"), qr/^\d+$/, '... and another gets it');

# ---- NOTIFY --------------------------------------------------------------------------------------------------------------
$_->query('LISTEN news') for @s;
$n[0]->sql("NOTIFY news, 'hello'");
like($s[0]->query('SELECT 1'), qr/payload "hello"/, 'a NOTIFY of its own is heard on its node');
for my $listener (@s[ 1, 2 ])
{
	ok(PaxosCluster::poll('the notification', sub { $listener->query('SELECT 1') =~ /payload "hello"/ }), '... and on the others');
}

# ---- ctid ---------------------------------------------------------------------------------------------------------------
$n[0]->sql('CREATE TABLE held (name text PRIMARY KEY, holder text) USING paxos');
like($n[0]->try("UPDATE held SET holder = 'x' WHERE name = 'nightly' AND ctid = '(0,1)'")->{err}, qr/WARNING/, 'a comparison of ctid is warned of');
$_->close for @s;

# ---- several hosts --------------------------------------------------------------------------------------------------------
sub reached
{
	my ($more) = @_;
	my $string = 'host=127.0.0.1,127.0.0.1,127.0.0.1 port=' . join(',', map { $_->{port} } @n) . " dbname=postgres user=postgres connect_timeout=3 $more";
	return qx{'$PaxosCluster::BINDIR/psql' -XAtq -d '$string' -c 'SHOW port' 2>&1} =~ s/\n//r;
}
is(reached(''), $n[0]{port}, 'of several hosts the first is taken');
is(reached('target_session_attrs=read-write'), $n[0]{port}, '... which takes writes, as all do');
$n[0]->kill9;
is(reached(''), $n[1]{port}, 'when it is down, the next');
$n[1]->sigstop;
is(reached(''), $n[2]{port}, '... and behind a silent one, after connect_timeout, the one after');
$n[1]->sigcont;

done_testing();
