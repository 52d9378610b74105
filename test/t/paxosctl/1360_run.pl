# "paxosctl run" and "paxosctl probe" without an image, on ports of 127.0.0.1.  1361_image.pl has the longer scenarios.
use strict;
use warnings;
use Encode qw(encode);
use File::Path qw(make_path remove_tree);
use File::Temp qw(tempdir);
use PaxosCluster;
use PaxosCtl;
use PaxosRun;
use Test::More;

my $dir = tempdir('run-XXXXXX', DIR => $ENV{PAXOS_WORK});
my $secret = 'the secret of the nodes, which is long enough';
spew("$dir/secret", "$secret\n");
spew("$dir/other", "another secret, which is also long enough\n");
spew("$dir/short", "abc\n");

# Each node has the files as another editor saves them.
my @saved = (sub { "\xef\xbb\xbf$_[0]\r\n" }, sub { "\xff\xfe" . encode('UTF-16LE', "$_[0]\r\n") }, sub { "$_[0]\r\n" });
my %text = (PAXOS_SECRET_FILE => $secret, POSTGRES_USER_FILE => 'shop', POSTGRES_DB_FILE => 'app', POSTGRES_PASSWORD_FILE => 'password');

sub address { my ($n) = @_; return "127.0.0.1:$n->{port}" }
my @nodes;
@nodes = run_nodes($dir, 3, sub {
	my ($n) = @_;
	return (PAXOS_PEERS => join(',', map { address($_) } @nodes), PAXOS_NAME => address($n), PAXOS_SERVICE_NAMES => "db.example.org\r",
		map { $_ => "$n->{dir}/$_" } keys %text);
});
my ($n1, $n2, $n3) = @nodes;
for my $i (0 .. 2)
{
	spew("$nodes[$i]{dir}/$_", $saved[$i]->($text{$_})) for keys %text;
	$nodes[$i]{arguments} = [qw(-c work_mem=5MB --statement-timeout=1h)];
}
spew("$n3->{dir}/POSTGRES_DB_FILE", "app \r\n");

# The third has paxosctl's own initialization, and so needs a password on its socket, too.
$_->{options} = ["--init-command=$dir/init"] for $n1, $n2;

# Like the official image's: it does nothing unless the volume is empty.
spew("$dir/init", <<'END');
#!/bin/sh -e
[ ! -e "$PGDATA/PG_VERSION" ] || exit 0
initdb --no-sync --no-locale -E UTF8 -U "$(cat "$POSTGRES_USER_FILE")" -A trust >/dev/null
pg_ctl start -s -o "$* -c listen_addresses="
psql -Xq -h "${PGDATA%/*}" -U shop postgres <<SQL
CREATE DATABASE app;
\connect app
CREATE TABLE item (id serial PRIMARY KEY, name text);
INSERT INTO item (name) VALUES ('seed');
CREATE ROLE intern LOGIN;
CREATE DATABASE scratch;
CREATE DATABASE wiki;
\connect wiki
CREATE TABLE page (id serial PRIMARY KEY);
INSERT INTO page DEFAULT VALUES;
SQL
pg_ctl stop -s
[ -z "$FAIL" ]
END
chmod 0755, "$dir/init";

sub start_sql
{
	my ($n, @statements) = @_;
	return launch($n, [ qw(psql -XAtqw -v ON_ERROR_STOP=1), map({ ('-c', $_) } @statements),
			"host=db.example.org hostaddr=127.0.0.1 port=$n->{port} dbname=app user=shop password=password sslmode=verify-full sslrootcert=$nodes[-1]{dir}/data/paxosctl/ca.crt" ]);
}
sub sql { my (@arguments) = @_; my $r = finish_program(start_sql(@arguments)); return $r->{code} ? $r->{err} : $r->{out} }

sub in_wiki { my ($n, $sql) = @_; return sql($n, '\connect wiki', $sql) }
sub databases { my ($n) = @_; return sql($n, q{SELECT string_agg(name || ':' || state, ' ' ORDER BY name) FROM paxos.databases}) }

sub as_shop { my ($n, @command) = @_; return finish_program(launch($n, \@command, PGHOST => $n->{dir}, PGPORT => $n->{port}, PGUSER => 'shop', PGDATABASE => 'app', PGPASSWORD => 'password')) }

sub refused
{
	my ($n, $message, %env) = @_;
	my $r = finish_program(run({%$n}, %env));
	unlike($r->{err}, qr/\Q$secret/, 'an error does not show the secret');
	like("$r->{code} $r->{err}", qr/\A[12] .*paxosctl: error: $message/s, "refused: $message");
	return $r->{err};
}

# ---- mistakes ----

refused($n1, 'PAXOS_PEERS must list 1 to 31 nodes', PAXOS_PEERS => '');
refused($n1, 'PAXOS_PEERS lists a:5432 twice', PAXOS_PEERS => 'A,b,a:5432');
refused($n1, 'invalid address "a/b"', PAXOS_SERVICE_NAMES => 'a/b');
refused($n1, 'this node.s name "db4" matches none of the peers', PAXOS_NAME => 'db4');
refused($n1, 'the secret has fewer than 32 characters', PAXOS_SECRET_FILE => "$dir/short");
refused($n1, 'could not read the file that PAXOS_SECRET_FILE names', PAXOS_SECRET_FILE => $secret);
refused($n3, 'the superuser has no password', POSTGRES_PASSWORD_FILE => '');
spew("$dir/wide", encode('UTF-16LE', 'password'));
refused($n3, 'the file that POSTGRES_PASSWORD_FILE names is not text', POSTGRES_PASSWORD_FILE => "$dir/wide");
spew("$dir/empty", "\r\n");
refused($n3, 'the file that POSTGRES_DB_FILE names is empty', POSTGRES_DB_FILE => "$dir/empty");
refused($n3, 'the superuser has no password', POSTGRES_PASSWORD_FILE => "$dir/empty");
for my $case ([ '', 'data' ], [ '/18/docker', 'data' ], [ '', '18/docker' ], [ '/17/docker', '18/docker' ], [ '/pgdata', '' ])
{
	my ($old, $new) = @$case;
	make_path("$dir/[single]$old");
	spew("$dir/[single]$old/PG_VERSION", "17\n");
	refused($n1, "data directory .* is empty, but its volume is not.*set PGDATA=\Q$dir/[single]$old\E\\. ", PGDATA => "$dir/[single]/$new" =~ s{/$}{}r);
	remove_tree("$dir/[single]");
}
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
like(sql($n1, 'TABLE item'), qr/ERROR:  database "app" is closed on this server/, '... and turns clients away');
like(finish_program(launch($n1, [ qw(psql -XAtw -c), 'SELECT 1', "host=127.0.0.1,127.0.0.1 port=$n3->{port},$n1->{port} user=unknown password=x" ]))->{err},
	qr/is closed on this server.*port $n1->{port} failed/s, '... to the next host of their list, even if it lacks their role');
like(finish_program(launch($n1, [ qw(psql -X -U shop -d app -h), $n1->{dir}, '-p', $n1->{port}, '-c', 'DELETE FROM item' ]))->{err},
	qr/read-only transaction|is closed on this server/, '... and takes no writes from local ones');
is(probe($n2, 'liveness'), 6, 'without a server, the liveness probe fails');

run($n2, PAXOS_SECRET_FILE => "$dir/other");
says($n2, qr/error: wrong secret: this node and 127.0.0.1:$n1->{port}/, 'a wrong secret is reported');
says($n1, qr/waiting for 127.0.0.1:$n2->{port}: it has another secret/, '... and is no answer');
is(stop($n2)->{code}, 0, 'a node that waits can be stopped');

run($n2, PAXOS_PEERS => join(',', map { address($_) } $n2, $n1, $n3));
says($_, qr/it has another PAXOS_PEERS/, 'of two nodes that are each first in their list, neither forms a cluster') for $n1, $n2;
is(as_shop($n2, qw(psql -Xq template1 -c), q{BEGIN READ WRITE; UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'app'; COMMIT})->{err},
	'', 'a new node has been killed in its DROP DATABASE');
stop($n2);

make_path("$dir/etc");
spew("$dir/etc/hba.conf", "local all all trust\nhost all all all trust\n");
chmod 0555, "$dir/etc";
push @{ $n2->{arguments} }, '-c', "hba_file=$dir/etc/hba.conf";
my ($lines) = refused($n2, 'could not create file.*put these lines at its beginning') =~ /^(hostssl.*reject\n)/ms;
spew("$dir/etc/hba.conf", ("# mine\n$lines" . slurp("$dir/etc/hba.conf")) =~ s/\n/\r\n/gr =~ s/ /\t/gr);

run($n2);
await_ready(@nodes);
chmod 0755, "$dir/etc";
refused($n1, 'another container is using data directory');
is(sql($n2, q{INSERT INTO item (name) VALUES ('second')}, 'DROP ROLE intern'), '', 'the nodes form a cluster, with certificates for the service');
is(sql($n3, 'TABLE item ORDER BY id'), "1|seed\n2|second", '... which has the initial data once');
is(in_wiki($n2, 'INSERT INTO page DEFAULT VALUES') . in_wiki($n3, 'TABLE page ORDER BY id'), "1\n2", '... also in the other databases of the scripts');
is(sql($n3, 'DROP DATABASE scratch', 'CREATE DATABASE later'), '', 'it replicates the whole server');
is(databases($n2), 'app:root later:ready postgres:ready wiki:ready', '... with the database postgres');
is(sql($n3, 'SHOW work_mem'), '5MB', 'the server has got its arguments');
like(as_shop($n1, qw(paxosctl config set), $_, 9000)->{err}, qr/is set on the server's command line/, "... so paxosctl config refuses $_") for qw(work_mem statement_timeout);
like(as_shop($n1, qw(paxosctl config set max_connections 190))->{err}, qr/restart the container/, 'it can set others');
my $fixes = as_shop($n1, qw(paxosctl doctor))->{out};
like($fixes, qr/need a restart: max_connections\n  fix: outside the container .* paxosctl drain && (?:docker compose|kubectl) /, "doctor's advice fits a container");
unlike($fixes, qr/pg_ctl|listen_addresses|shared_preload/, '... and it does not take the arguments for changes');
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
is(finish_program($client)->{code}, 0, '... until its open transaction has committed');
is(finish_program($n1->{run})->{code}, 0, '... and then stops');

refused($n1, 'the cluster of this volume has database "app", not "shop"', POSTGRES_DB_FILE => '');

# ---- a new secret ----

spew("$dir/lines", "fifteen letters\r\nfifteen letters\r\n");
refused($n1, 'wrong secret', PAXOS_SECRET_FILE => "$dir/lines");    # not too short: version 1.3 has counted the CR
my ($accept) = refused($n1, 'wrong secret', PAXOS_SECRET_FILE => "$dir/other") =~ /PAXOS_ACCEPT_SECRET=(\w+)/;
refused($n1, 'cannot change the secret.*is running with the old one', PAXOS_SECRET_FILE => "$dir/other", PAXOS_ACCEPT_SECRET => $accept);
stop($_, 'INT') for $n2, $n3;
spew("$_->{dir}/PAXOS_SECRET_FILE", slurp("$dir/other")) for @nodes;
spew("$n3->{dir}/POSTGRES_PASSWORD_FILE", 'changed');
run($_, PAXOS_ACCEPT_SECRET => $accept) for @nodes;
await_ready(@nodes);
is(sql($n1, 'SELECT cluster_id, count(*) FROM paxos.status, item GROUP BY 1'), "$cluster|3", 'the cluster has a new secret, and its data');
says($n3, qr/this node is member/, 'a node is ready although POSTGRES_PASSWORD has changed');
like(stop($n3)->{err}, qr/paxosctl: draining\n(?!.*paxosctl: (?:error|warning: could not))/s, '... and is drained');
spew("$n3->{dir}/POSTGRES_PASSWORD_FILE", 'password');
refused($n3, 'wrong secret', PAXOS_SECRET_FILE => "$dir/secret", PAXOS_ACCEPT_SECRET => $accept);

# ---- all volumes are moved ----

stop($_, 'INT') for $n1, $n2;
for my $data (map { "$_->{dir}/data" } @nodes)
{
	system('cp', '-a', $data, "$data.copy") == 0 && remove_tree($data) && rename("$data.copy", $data) or die "cannot copy $data\n";
}
run($_) for @nodes;
says($_, qr/hint: No other member can write, so keep this volume.*paxos_trust_node/, 'a copy is quarantined, and is to be kept') for @nodes;
my $advice = as_shop($n1, qw(paxosctl doctor))->{out};
unlike(join('', $advice, map { said($_) } @nodes), qr/empty volume|paxosctl rejoin/, 'no advice destroys the data');
my ($trust) = $advice =~ /fix: only if its files were copied.* on node1, run: (.*)/;
is(as_shop($n1, 'sh', '-c', $trust)->{err} . as_shop($n2, qw(psql -Xc), 'SELECT paxos_trust_node(true)')->{err}, '', 'two are trusted');
says($n3, qr/hint: .*start the container with an empty volume/, 'now the third could be emptied');
like(as_shop($n3, qw(paxosctl doctor))->{out}, qr/run: paxosctl rejoin/, '... or rejoin');
as_shop($n3, qw(psql -Xc), 'SELECT paxos_trust_node(true)');
await_ready(@nodes);
is(sql($n3, 'SELECT cluster_id, count(*) FROM paxos.status, item GROUP BY 1'), "$cluster|3", 'the cluster has moved');
stop($n1);

# ---- a lost volume ----

remove_tree("$n1->{dir}/data");
stop($n2);
run($n1);
says($n1, qr/waiting for a member that can add this node/, 'the first peer has lost its volume, and waits while the cluster has no majority');
run($n2);
await_ready(@nodes);
is(sql($n1, 'SELECT cluster_id, voters, node_id FROM paxos.status'), "$cluster|3|4", '... and then replaces itself');
is(sql($n1, 'SELECT name FROM item ORDER BY id'), "seed\nsecond\nlast", '... with all data');
is(databases($n1) . in_wiki($n1, 'SELECT count(*) FROM page'), 'app:root later:ready postgres:ready wiki:ready2', "... and the cluster's databases, in place of its own");
ok(PaxosCluster::poll('the setting', sub { slurp("$n1->{dir}/data/postgresql.auto.conf") =~ /^max_connections = '190'/m }), '... and the shared settings');
is(sql($n1, q{SELECT count(*) FROM pg_roles WHERE rolname = 'intern'}), 0, '... and without a role that was dropped after the initialization');
is(finish_program(launch($n2, [ qw(paxosctl leave -U shop -d app -h), $n2->{dir}, '-p', $n2->{port} ]))->{code}, 0, 'a node leaves');
like(sql($n2, 'CREATE TABLE item ()'), qr/is closed on this server/, '... and serves not even a superuser');

kill 'TERM', map { $_->{run}{pid} } @nodes;
is(finish_program($_->{run})->{code}, 0, 'all stop at once') for @nodes;

# ---- a volume that has data ----

remove_tree(map { "$_->{dir}/data" } @nodes);
@nodes = ($n3, $n1);
spew("$n1->{dir}/POSTGRES_USER_FILE", 'shop');
finish_program(launch($n1, [ "$dir/init", '-k', $n1->{dir} ]));
run($_) for @nodes;
says($n3, qr/its volume was not empty; to keep its data, list it first/, 'an empty node forms no cluster beside one that has data');
stop($_) for @nodes;
@nodes = ($n1, $n2, $n3);
run($_) for @nodes;
await_ready(@nodes);
is(sql($n3, 'TABLE item'), '1|seed', 'as the first peer, that node brings its data into the cluster');
is(databases($n1), 'app:root postgres:ready scratch:local wiki:local', '... but converts no other database than postgres');
is(in_wiki($n2, 'TABLE page'), 1, '... and a new node keeps those that are local');
stop($_) for @nodes;

# ---- a cluster that replicates one database ----

remove_tree(map { "$_->{dir}/data" } @nodes);
@nodes = ($n2, $n1);
$n2->{arguments} = [qw(-c paxos.max_databases=0)];
run($_) for @nodes;
await_ready(@nodes);
is(sql($n1, 'SHOW paxos.max_databases', 'SHOW max_connections') . databases($n1) . in_wiki($n1, 'TABLE page'), "0\n1001", 'a new node follows it');
unlike(slurp("$n1->{dir}/data/pg_hba.conf"), qr/^hostssl all/m, '... and admits nodes to no other database');
stop($_) for @nodes;

is(join('', grep { index(slurp($_), $secret) >= 0 } glob "$dir/*/run*.{out,err} $dir/*/data/*.{conf,opts} $dir/*/data/paxosctl/*"), '', 'no log or setting has the secret');

remove_tree($dir) if Test::More->builder->is_passing;
done_testing;
