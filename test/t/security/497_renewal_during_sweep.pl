# Any number of ended sessions can wait for a locked table.  The keeper renews leases while it goes through them
# (leases/renew_ahead.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql('CREATE TABLE presence (id bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
my $locker = $node->session;
is($locker->query('BEGIN; LOCK TABLE presence'), '', 'a table that refers to sessions is locked');

# What as many calls of paxos_session_open() and paxos_session_close() leave behind, without a command for each.
my $log = $node->log_size;
$node->sql(<<'SQL');
SET allow_system_table_mods = on;
INSERT INTO paxos.session SELECT s, 'closed', 1, 0, false, 2000, 'role ' || s % 2 FROM generate_series(1, 300000) s
SQL
$node->sql(q{SELECT paxos_session_open('1h')});
PaxosCluster::poll('the keeper has read them', sub { $node->log_since($log) =~ /ended sessions stay in paxos.session/ });

my $holder = $node->session;
$holder->query(q{SELECT paxos_session('2s')});
my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
my $beat = $node->sql('SELECT beat FROM paxos.keeper');

# Each new session makes the keeper read them all again.
PaxosCluster::poll(
	'the lease has been renewed for three times its length, or is lost',
	sub {
		$node->sql(q{SELECT paxos_session_open('1h')});
		return $node->sql("SELECT beat > $beat + 15 OR NOT $connected FROM paxos.keeper") eq 't';
	});
is($node->sql("SELECT $connected"), 't', 'a short lease is renewed meanwhile');
done_testing;
