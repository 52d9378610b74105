=pod

PaxosRestarts - restarts nodes with paxosctl, under TPC-B.  A test and bench/restarts use it.

Three servers are set up by paxosctl, with a replicated database.  Three clients of an ordinary role have a list of all
hosts, and reconnect when their connection ends.  There is one branch, so all transactions need the same row lock, and
they draw from one ordered sequence.

	my $run = PaxosRestarts->new(conf => 'fsync = on');
	my $period = $run->restart($node, 'leader');    # or 'follower'
	my @transactions = $run->finish;

=cut

package PaxosRestarts;

use strict;
use warnings;

use PaxosCluster;
use PaxosCtl;
use POSIX ();

my $COMMITS = 20;    # of each client, before and after a restart

my $SCHEMA = <<'END';
CREATE TABLE branches (bid int PRIMARY KEY, balance bigint NOT NULL DEFAULT 0);
CREATE TABLE tellers (tid int PRIMARY KEY, balance bigint NOT NULL DEFAULT 0);
CREATE TABLE accounts (aid int PRIMARY KEY, balance bigint NOT NULL DEFAULT 0, filler char(84) DEFAULT '');
CREATE TABLE history (id bigserial PRIMARY KEY, client int, operation int, delta int, mtime timestamptz DEFAULT now());
INSERT INTO branches VALUES (0);
INSERT INTO tellers SELECT generate_series(0, 9);
INSERT INTO accounts SELECT generate_series(0, 999);
CREATE ROLE teller LOGIN PASSWORD 'secret' IN ROLE pg_read_all_data, pg_write_all_data;
END

# $1 is the number of the client, and $2 that of its operation.
my ($AID, $TID, $DELTA) = map { "(\$2 * 37 + \$1 * 101) % $_" } 1000, 10, '997 + 1';
my @TRANSACTION = (
	'BEGIN',
	"UPDATE accounts SET balance = balance + $DELTA WHERE aid = $AID",
	"SELECT balance FROM accounts WHERE aid = $AID",
	"UPDATE tellers SET balance = balance + $DELTA WHERE tid = $TID",
	"UPDATE branches SET balance = balance + $DELTA WHERE bid = 0",
	"INSERT INTO history (client, operation, delta) VALUES (\$1, \$2, $DELTA)",
	'COMMIT');

sub must
{
	my ($node, $arguments, %opt) = @_;
	my $r = paxosctl($node, $arguments, %opt);
	die "paxosctl @$arguments:\n$r->{err}\n" if $r->{code};
	return $r->{out};
}

sub new
{
	my ($class, %opt) = @_;
	my $cluster = empty_servers(3);
	my ($first, @others) = $cluster->nodes;
	$cluster->{database} = 'app';
	$_->conf("log_statement = none\n" . ($opt{conf} // '')) for $cluster->nodes;
	must($first, [ 'init', @here, qw(--dbname app --replicate-database --restart) ]);
	$first->sql($SCHEMA);
	must($_, [ 'join', @here, '--restart' ], input => must($first, ['invite'])) for @others;

	my $self = bless { cluster => $cluster }, $class;
	$self->start_clients;
	return $self;
}

sub nodes { my ($self) = @_; return $self->{cluster}->nodes }

# Each client prefers another node.
sub start_clients
{
	my ($self) = @_;
	my @ports = map { $_->{port} } $self->nodes;
	my @conninfos = map { 'host=127.0.0.1,127.0.0.1,127.0.0.1 dbname=app user=teller password=secret target_session_attrs=read-write port='
		  . join(',', (@ports, @ports)[ $_ .. $_ + 2 ]) } 0 .. 2;
	my $file = "$self->{cluster}{dir}/clients.out";
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDERR, '>', "$file.err" or POSIX::_exit(127);
		exec $PaxosCluster::LOAD, (map { ('-q', $_) } @TRANSACTION), '-o', $file, @conninfos or POSIX::_exit(127);
	}
	$self->{load} = $self->{cluster}{running_loads}{$pid} = { pid => $pid, file => $file };
	return;
}

sub await_commits
{
	my ($self) = @_;
	my $file = $self->{load}{file};
	my $offset = -s $file // 0;
	return PaxosCluster::poll("$COMMITS commits of each client", sub {
		open my $f, '<', $file or return 0;
		seek $f, $offset, 0;
		my @lines = <$f>;
		close $f;
		return 3 == grep { my $client = $_; $COMMITS <= grep { /^$client \d+ A / } @lines } 0 .. 2;
	});
}

# Returns the node and the period, which ends when all clients have made progress after the restart.
sub restart
{
	my ($self, $node, $role) = @_;
	my ($leader) = grep { ($_ == $node) == ($role eq 'leader') } $self->nodes;
	must($leader, [ 'transfer', $leader->id ]);
	$self->await_commits;
	my %period = (node => $node, from => PaxosCluster::now());
	must($node, ['restart']);
	$self->await_commits;
	return { %period, to => PaxosCluster::now() };
}

# Stops the clients, and returns their transactions.  'statements' is how many the client has sent.
sub finish
{
	my ($self) = @_;
	my %node = map { $_->{port} => $_ } $self->nodes;
	my @transactions;
	for my $line (@{ $self->{cluster}->finish_load($self->{load}) })
	{
		my %t;
		@t{qw(client operation outcome started ended sqlstate port statements)} = split ' ', "@$line";
		push @transactions, { %t, node => $node{ $t{port} } };
	}
	return @transactions;
}

1;
