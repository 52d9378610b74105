# paxosctl on servers with a past: options on the command line, another cluster's certificate, a table
# of the same name, and the settings of an earlier run.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3, suffix => " it's");
my ($n1, $n2, $n3) = $c->nodes;
my @init = ('init', @here, qw(-d app --restart));
my @join = ('join', @here, '--restart');

# ---- the restart ----

my $r = finish_program(start_program($n1,
	[ 'sh', '-c', 'cd "$PGDATA/.." && pg_ctl restart -D "${PGDATA##*/}" -l "$0" -o "-c work_mem=5MB"', $n1->logfile ]));
is($r->{code}, 0, 'a server is started with a relative path');

ctl_ok($n1, \@init, 'init restarts it');
is(psql($n1, 'app', 'SHOW work_mem'), '5MB', 'with the options that it had');

# ---- the certificate of another cluster ----

my $foreign = $n2->datadir . '/paxosctl/node.pem';
ctl_fails($n2, [ 'init', @here, qw(-d app) ], 3, qr/must be restarted/, 'init begins on another server');
sub log_in_with { my ($file) = @_; return try_psql($n1, 'app', 'SELECT 1', PGUSER => 'paxos_node', PGSSLMODE => 'require', PGSSLCERT => $file, PGSSLKEY => $file)->{code} }
is(log_in_with($n1->datadir . '/paxosctl/node.pem'), 0, "the cluster's certificate admits a node");
is(log_in_with($foreign), 2, "the other server's does not");

# ---- a table of the same name ----

my $token = invite($n1);
psql($n1, 'app', 'CREATE TABLE seat (id int PRIMARY KEY) USING paxos; INSERT INTO seat VALUES (1)');
psql($n2, 'app', 'CREATE TABLE seat (id int PRIMARY KEY); INSERT INTO seat VALUES (7)');
my ($move) = ctl_fails($n2, \@join, 1, qr/paxosctl: error: this server has tables with the same names.*public.seat/s, 'join names a table that is in the way', input => $token)->{err} =~ /run: (PGOPTIONS=.*)/;
is(psql($n1, 'app', 'SELECT count(*) FROM paxos.members'), 1, 'before the server is added');
finish_program(start_program($n2, [ 'sh', '-c', $move ], env => { PGHOST => '127.0.0.1' }));
join_cluster($n2, $token);
is(psql($n2, 'app', 'TABLE local_public.seat; TABLE seat'), "7\n1", 'the command in its hint has kept the rows');

# ---- --witness in one run only ----

$token = invite($n1);
ctl_fails($n3, [ 'join', @here, '--witness' ], 3, qr/as a witness.*must be restarted/s, 'join begins for a witness', input => $token);
$n3->restart;
ctl_fails($n3, [ 'join', @here ], 3, qr/as a voter.*must be restarted/s, 'and is repeated without that option', input => $token);
join_cluster($n3, $token);
is(psql($n3, 'app', 'SHOW paxos.witness'), 'off', 'the server is no witness');

done_testing;
