# "paxosctl run" and "paxosctl probe" without an image, on ports of 127.0.0.1.  1361_image.pl has the longer scenarios.
use strict;
use warnings;
use File::Path qw(remove_tree);
use File::Temp qw(tempdir);
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $dir = tempdir('run-XXXXXX', DIR => $ENV{PAXOS_WORK});
my $secret = 'the secret of the nodes, which is long enough';
spew("$dir/secret", "$secret\n");
spew("$dir/other", "another secret, which is also long enough\n");
spew("$dir/short", "abc\n");

my @nodes = map { { dir => "$dir/$_", port => PaxosCluster::free_port() } } 1 .. 3;
my ($n1, $n2, $n3) = @nodes;
mkdir $_->{dir} for @nodes;
sub address { my ($n) = @_; return "127.0.0.1:$n->{port}" }

# Like the official image's: it does nothing unless the volume is empty.
spew("$dir/init", <<'END');
#!/bin/sh -e
[ ! -e "$PGDATA/PG_VERSION" ] || exit 0
initdb --no-sync --no-locale -E UTF8 -U shop -A trust >/dev/null
pg_ctl start -s -o "$* -c listen_addresses="
psql -Xq -h "${PGDATA%/*}" -U shop postgres <<SQL
CREATE DATABASE app;
\connect app
CREATE TABLE item (id serial PRIMARY KEY, name text);
INSERT INTO item (name) VALUES ('seed');
CREATE ROLE intern LOGIN;
SQL
pg_ctl stop -s
[ -z "$FAIL" ]
END
chmod 0755, "$dir/init";

sub launch
{
	my ($n, $command, %env) = @_;
	return start_program(bless({%$n}, 'PaxosCluster::Node'), [ 'setpriv', '--pdeathsig', 'QUIT', @$command ],
		env => { PGDATA => "$n->{dir}/data", PAXOS_PEERS => join(',', map { address($_) } @nodes), PAXOS_NAME => address($n),
			PAXOS_SECRET_FILE => "$dir/secret", PAXOS_SERVICE_NAMES => 'db.example.org', POSTGRES_USER => 'shop', POSTGRES_DB => 'app',
			POSTGRES_PASSWORD => 'password', %env });
}

# The third has paxosctl's own initialization.
sub run
{
	my ($n, %env) = @_;
	return $n->{run} = launch($n, [ qw(paxosctl run), $n == $n3 ? () : "--init-command=$dir/init", qw(-- -c work_mem=5MB -k), $n->{dir} ], %env);
}

sub stop { my ($n) = @_; kill 'TERM', $n->{run}{pid}; return finish_program($n->{run}) }
sub probe { my ($n, @check) = @_; return finish_program(launch($n, [ qw(paxosctl probe), @check ]))->{code} }
sub said { my ($n) = @_; return slurp("$n->{run}{files}.err") }
sub says { my ($n, $pattern, $name) = @_; return ok(PaxosCluster::poll($pattern, sub { said($n) =~ $pattern }), $name) }
sub await_ready { my (@which) = @_; for my $n (@which) { PaxosCluster::poll('readiness', sub { probe($n) == 0 }) } return }

sub start_sql
{
	my ($n, @statements) = @_;
	return launch($n, [ qw(psql -XAtqw -v ON_ERROR_STOP=1), map({ ('-c', $_) } @statements),
			"host=db.example.org hostaddr=127.0.0.1 port=$n->{port} dbname=app user=shop password=password sslmode=verify-full sslrootcert=$n3->{dir}/data/paxosctl/ca.crt" ]);
}
sub sql { my (@arguments) = @_; my $r = finish_program(start_sql(@arguments)); return $r->{code} ? $r->{err} : $r->{out} }

sub refused
{
	my ($n, $message, %env) = @_;
	my $r = finish_program(run($n, %env));
	unlike($r->{err}, qr/\Q$secret/, 'an error does not show the secret');
	return like("$r->{code} $r->{err}", qr/\A[12] .*paxosctl: error: $message/s, "refused: $message");
}

# ---- mistakes ----

refused($n1, 'PAXOS_PEERS must list 1 to 31 nodes', PAXOS_PEERS => '');
refused($n1, 'PAXOS_PEERS lists a:5432 twice', PAXOS_PEERS => 'a,b,a:5432');
refused($n1, 'invalid address "a/b"', PAXOS_SERVICE_NAMES => 'a/b');
refused($n1, 'this node.s name "db4" matches none of the peers', PAXOS_NAME => 'db4');
refused($n1, 'the secret has fewer than 32 characters', PAXOS_SECRET_FILE => "$dir/short");
refused($n1, 'could not read the file that PAXOS_SECRET_FILE names', PAXOS_SECRET_FILE => $secret);
refused($n3, 'the superuser has no password', POSTGRES_PASSWORD => '');
ok(!-e "$n1->{dir}/data", 'these leave the volume empty');
refused($n1, 'could not initialize data directory', FAIL => 1);
refused($n1, 'the initialization of .* has not finished');
remove_tree("$n1->{dir}/data");

# ---- forming ----

run($n3);
run($n1);
says($n1, qr/waiting for 127.0.0.1:$n2->{port}: Connection refused/, 'a majority does not form a cluster without the last peer');
PaxosCluster::poll('the third has started', sub { probe($n3, 'startup') == 0 });
is(join(' ', map { probe($n1, $_) } qw(startup liveness readiness)), '0 0 5', '... and is alive, but not ready');
like(sql($n1, 'TABLE item'), qr/FATAL:  database "app" is closed on this server/, '... and turns clients away');
like(finish_program(launch($n1, [ qw(psql -XAtw -c), 'SELECT 1', "host=127.0.0.1,127.0.0.1 port=$n3->{port},$n1->{port} user=unknown password=x" ]))->{err},
	qr/is closed on this server.*port $n1->{port} failed/s, '... to the next host of their list, even if it lacks their role');
like(finish_program(launch($n1, [ qw(psql -X -U shop -d app -h), $n1->{dir}, '-p', $n1->{port}, '-c', 'DELETE FROM item' ]))->{err},
	qr/read-only transaction/, '... and takes no writes from local ones');
is(probe($n2, 'liveness'), 6, 'without a server, the liveness probe fails');

run($n2, PAXOS_SECRET_FILE => "$dir/other");
says($n2, qr/error: wrong secret: this node and 127.0.0.1:$n1->{port}/, 'a wrong secret is reported');
says($n1, qr/waiting for 127.0.0.1:$n2->{port}: it has another secret/, '... and is no answer');
is(stop($n2)->{code}, 0, 'a node that waits can be stopped');

run($n2, PAXOS_PEERS => join(',', map { address($_) } $n2, $n1, $n3));
says($_, qr/it has another PAXOS_PEERS/, 'of two nodes that are each first in their list, neither forms a cluster') for $n1, $n2;
stop($n2);

run($n2);
await_ready(@nodes);
is(sql($n2, q{INSERT INTO item (name) VALUES ('second')}, 'DROP ROLE intern'), '', 'the nodes form a cluster, with certificates for the service');
is(sql($n3, 'TABLE item ORDER BY id'), "1|seed\n2|second", '... which has the initial data once');
is(sql($n3, 'SHOW work_mem'), '5MB', 'the server has got its arguments');
like(finish_program(launch($n2, [ qw(openssl x509 -noout -subject -in), "$n2->{dir}/data/paxosctl/ca.crt" ]))->{out}, qr/paxos_ext authority 7a429c6c15a5$/,
	'the secret gives the key that it gives in every release');
my $cluster = sql($n3, 'SELECT cluster_id FROM paxos.status');

# ---- SIGTERM ----

my $client = start_sql($n1, 'BEGIN', q{INSERT INTO item (name) VALUES ('last')}, "\\! touch $dir/open; until [ -e $dir/go ]; do sleep 0.05; done", 'COMMIT');
PaxosCluster::poll('an open transaction', sub { -e "$dir/open" });
kill 'TERM', $n1->{run}{pid};
PaxosCluster::poll('the node is not ready', sub { probe($n1) != 0 });
is(probe($n1, 'liveness'), 0, 'after SIGTERM, a node is not ready, but alive');
spew("$dir/go", '');
is(finish_program($client)->{err}, '', '... until its open transaction has committed');
is(finish_program($n1->{run})->{code}, 0, '... and then stops');

refused($n1, 'wrong secret', PAXOS_SECRET_FILE => "$dir/other");
refused($n1, 'the cluster of this volume has database "app", not "shop"', POSTGRES_DB => '');

# ---- a lost volume ----

remove_tree("$n1->{dir}/data");
stop($n2);
run($n1);
says($n1, qr/waiting for a member that can add this node/, 'the first peer has lost its volume, and waits while the cluster has no majority');
run($n2);
await_ready(@nodes);
is(sql($n1, 'SELECT cluster_id, voters, node_id FROM paxos.status'), "$cluster|3|4", '... and then replaces itself');
is(sql($n1, 'SELECT name FROM item ORDER BY id'), "seed\nsecond\nlast", '... with all data');
is(sql($n1, q{SELECT count(*) FROM pg_roles WHERE rolname = 'intern'}), 0, '... and without a role that was dropped after the initialization');
is(finish_program(launch($n2, [ qw(paxosctl leave -U shop -d app -h), $n2->{dir}, '-p', $n2->{port} ]))->{code}, 0, 'a node leaves');
like(sql($n2, 'SELECT 1'), qr/is closed on this server/, '... and turns even a superuser away');

kill 'TERM', map { $_->{run}{pid} } @nodes;
is(finish_program($_->{run})->{code}, 0, 'all stop at once') for @nodes;

# ---- a volume that has data ----

remove_tree(map { "$_->{dir}/data" } @nodes);
@nodes = ($n3, $n1);
finish_program(launch($n1, [ "$dir/init", '-k', $n1->{dir} ]));
run($_) for @nodes;
says($n3, qr/its volume was not empty; to keep its data, list it first/, 'an empty node forms no cluster beside one that has data');
stop($_) for @nodes;
@nodes = ($n1, $n3);
run($_) for @nodes;
await_ready(@nodes);
is(sql($n3, 'TABLE item'), '1|seed', 'as the first peer, that node brings its data into the cluster');
stop($_) for @nodes;

is(join('', grep { index(slurp($_), $secret) >= 0 } glob "$dir/*/run*.{out,err} $dir/*/data/*.{conf,opts} $dir/*/data/paxosctl/*"), '', 'no log or setting has the secret');

remove_tree($dir) if Test::More->builder->is_passing;
done_testing;
