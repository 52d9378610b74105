# Accepts and Forwards are answered without a portal, and the caller cannot tell (src/log/acceptor/direct_call.c).
#
# PostgreSQL counts the calls that it makes itself.  It gets one every second, so a slow machine may need several tries.
#
# Fails without the mark in proposer/message.c ("nodes"), and without each of these in direct_call.c: the check of the right
# to execute, postgres_has_work(), SSL_pending(), end_if_lost(), the look at the state in "ready for query", and that at the statement's name.
use strict;
use warnings;
use List::Util qw(sum);
use PaxosCluster;
use PaxosWire qw(parse bind_portal execute flush_point sync_point);
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'track_functions = all');
my $leader = $c->await_followers;
my ($node, $other) = grep { $_ != $leader } $c->nodes;

# ---- nodes ----
my $writes = 500;
my $writer = $node->session;
$writer->query("SELECT paxos_kv_put('a', '$_')") for 1 .. $writes;
$writer->close;
$c->await_equal;
$_->sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'node'") for $c->nodes;    # they report
for my $routine (qw(accept_slots forward_batches))
{
	my $calls = sum(map { $_->sql("SELECT coalesce(sum(calls), 0) FROM pg_stat_user_functions WHERE funcname = '$routine'") } $c->nodes);
	ok($calls > 0 && $calls < $writes / 2, "nodes: PostgreSQL has made $calls calls of $routine for $writes writes");
}
$c->await_followers;

# ---- by hand: a Forward without batches, and a heartbeat on no stream.  Neither changes anything. ----
my $sender = pack 'H32 N2', $node->sql('SELECT cluster_id FROM paxos.node') =~ tr/-//dr, $PaxosCluster::PROTOCOL, $other->id;
my %forward = (sql => 'SELECT paxos.forward_batches($1)', argument => $sender . pack 'q>4 C N', 1, (0) x 5);
my %accept = (sql => 'CALL paxos.accept_slots($1)', argument => $sender . pack 'q>10 C N', 65_536 + $other->id, 1, 1, (0) x 9);
my $name = 'x' x 19;    # a marked Forward has 128 bytes then

sub call
{
	my ($argument, %o) = @_;
	my $bind = $o{bind} // pack 'Z* Z* n3 N/a* n2', '', $o{name} // $name, 1, $o{format} // 1, 1, $argument, 1, 1;
	return join '', PaxosWire::message('B', $bind), $o{describe} // PaxosWire::message('D', "P\0"), execute('', $o{limit}), sync_point();
}

sub marked { my (@call) = @_; return flush_point() . call(@call); }

# A connection that has made the call once, in the ordinary way.
sub connected
{
	my ($routine, @settings) = @_;
	my $w = PaxosWire->new($node, user => 'node', @settings);
	$w->say(parse($routine->{sql}, $name), sync_point(), call($routine->{argument}));
	$w->until_ready;
	$w->{first} = $w->bytes_until_ready;
	return $w;
}

sub calls_of_postgres
{
	my ($w) = @_;
	my ($row) = $w->simple('SELECT sum(calls) FROM pg_stat_xact_user_functions');
	return $row =~ s/^row //r;
}

# So many marked calls in one piece: were all answered as the first was, and none by PostgreSQL?
sub all_direct
{
	my ($routine, $calls, @settings) = @_;
	my $were = eval {
		PaxosCluster::poll('calls that PostgreSQL does not make', sub {
			my $w = connected($routine, @settings);
			my $begun = PaxosCluster::now();
			$w->say(marked($routine->{argument}) x $calls);
			my $alike = grep { $w->bytes_until_ready eq $w->{first} } 1 .. $calls;
			return $alike == $calls && PaxosCluster::now() < $begun + 0.5 && calls_of_postgres($w) =~ /^(1|NULL)$/;
		}, 30);
	} or diag($@);
	return $were;
}

# A line in the log is a place where a cancel is noticed.
$node->conf('paxos.trace = messages');
$node->reload;
$node->poll_sql('SHOW paxos.trace', 'messages');

for my $routine (\%forward, \%accept)
{
	my $argument = $routine->{argument};
	ok(all_direct($routine, 50), "$routine->{sql}: the same bytes as PostgreSQL sends");

	my $w = connected($routine);
	$w->say(marked($argument), flush_point(), PaxosWire::message('Q', "SELECT 7\0"), call($argument), marked('none'), marked($argument));
	is_deeply([ map { ($w->until_ready)[ -2, -1 ] } 1 .. 5 ],
		[ map { ($_ // ($routine == \%accept ? 'CALL' : 'SELECT 1'), 'I') } undef, 'SELECT 1', undef, 'ERROR 08P01', undef ],
		'other statements and errors come between them');

	$w = connected($routine);
	$node->sql("SELECT pg_cancel_backend($w->{pid})");
	$node->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $w->{pid}", 'ClientRead');
	$w->say(marked($argument));
	is(($w->until_ready)[-2], $routine == \%accept ? 'CALL' : 'SELECT 1', 'a cancel between two calls finds nothing to cancel');
	is($node->sql("SELECT pg_terminate_backend($w->{pid}, 60000)"), 't', 'the backend can be ended');
}

my $w = connected(\%forward);
$w->simple('BEGIN');
$w->say(call($forward{argument}), marked($forward{argument}));
is(join(' ', map { ($w->until_ready)[-1] } 1, 2), 'T T', 'a transaction block stays open');

# The file is read by this backend alone.
$w = connected(\%accept);
$node->conf('paxos.allow_fsync_off = off');
kill 'HUP', $w->{pid};
$w->say(marked($accept{argument}));
is(unpack('x4 x3 C', ($w->until_ready)[0]), 8, 'settings are read before the next call: the node does not vote');
$node->conf('paxos.allow_fsync_off = on');

my %wrong = (
	'another statement' => { name => 'y' x 19 },
	'an argument as text' => { format => 0 },
	'a null' => { bind => pack 'Z* Z* n3 l> n2', '', $name, 1, 1, 1, -1, 1, 1 },
	'no argument' => { bind => pack 'Z* Z* n3', '', $name, 1, 1, 1 },
	'no Describe' => { describe => '' },
	'a limit' => { limit => 1 });
for my $what (sort keys %wrong)
{
	my $said;
	eval {
		PaxosCluster::poll('the end of the connection', sub {
			$w = connected(\%forward);
			$w->say(marked($forward{argument}, %{ $wrong{$what} }));
			return ($said = join ' ', ($w->until_ready)[ -2, -1 ]) =~ /closed/;
		}, 10);
	} or note($@);
	is($said, 'ERROR 08P01 closed', "marked, with $what: the connection ends");
}

# ---- a peer that dies in the middle of a call has done nothing wrong ----
my $whole = marked($forward{argument});
my %cut = ('in the Flush' => 3, 'in the Bind' => 20, 'before the Sync' => length($whole) - 5, 'in the Sync' => length($whole) - 2);
for my $where (sort keys %cut)
{
	my $size = $node->log_size;
	$w = connected(\%forward);
	$w->say(substr $whole, 0, $cut{$where});
	close $w->{socket};
	$node->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $w->{pid}", 0);
	unlike($node->log_since($size), qr/\[$w->{pid}\] .*(?:ERROR|FATAL):/, "a connection ends $where: no error is logged");
}

# ---- TLS deciphers a record of 16 kB at once, and PostgreSQL takes 8 kB of it ----
my $key = $node->datadir . '/server.key';
my $certificate = $node->datadir . '/server.crt';
system("openssl req -new -x509 -days 1 -nodes -subj /CN=node -keyout '$key' -out '$certificate' 2>/dev/null") == 0 or BAIL_OUT('openssl');
chmod 0600, $key;
$node->conf('ssl = on');
$node->reload;
$node->poll_sql('SHOW ssl', 'on');
is(length marked($forward{argument}), 128, 'a call ends where the buffer does');
ok(all_direct(\%forward, 128, tls => 1), 'what is deciphered and not read is not waited for');

$w = connected(\%forward);
$node->sql('REVOKE paxos_peer FROM node');
$w->say(marked($forward{argument}));
is(join(' ', ($w->until_ready)[ -2, -1 ]), 'ERROR 42501 I', 'a right that is revoked is gone with the next call');
$node->sql('GRANT paxos_peer TO node');

is($other->sql("SELECT applied FROM paxos_kv_put('a', '0')"), 't', 'and the cluster goes on');
done_testing;
