# The recipe for containers of docs/recovery.md, under "paxosctl run": backups go on after a node has lost its volume, and one of them
# grows into a new cluster.  The repository is in S3 if PAXOS_WEED names the program of SeaweedFS, and otherwise a directory.
# Takes long.
# Needs the system's PostgreSQL.
use strict;
use warnings;
use File::Path qw(make_path remove_tree);
use File::Temp qw(tempdir);
use FindBin;
use HTTP::Tiny;
use JSON::PP;
use PaxosCluster;
use PaxosCtl;
use PaxosPages;
use PaxosRun;
use Test::More;

my $dir = tempdir('run-XXXXXX', DIR => $ENV{PAXOS_WORK});
my $manual = PaxosPages->new(undef, 'recovery');
my $page = slurp("$FindBin::RealBin/../../../docs/recovery.md");
my %variables = map { split /=/, $_, 2 } split /\n/, ($page =~ /^```ini\n(.*?)^```/ms)[0];
my @settings = split /\n/, ($page =~ /^```conf\n(.*?)^```/ms)[0];
my $http = HTTP::Tiny->new(keep_alive => 0, proxy => undef, http_proxy => undef);

# ---- the repository ----
my %port = map { $_ => PaxosCluster::free_port() } 's3.port.https', map { ("$_.port", "$_.port.grpc") } qw(master volume filer s3);
my %repository = (S3_ENDPOINT => '127.0.0.1', STORAGE_PORT => $port{'s3.port.https'}, STORAGE_CA_FILE => "$dir/s3.crt",
	S3_KEY => 'tester', S3_KEY_SECRET => 'secret-of-the-tester', CIPHER_PASS => 'passphrase', BUNDLE => 'y');
my $bucket = "http://127.0.0.1:$port{'filer.port'}/buckets/$variables{PGBACKREST_REPO1_S3_BUCKET}";
my $weed;
if ($ENV{PAXOS_WEED})
{
	my ($store) = run_nodes(tempdir('s3-XXXXXX', DIR => $dir), 1, sub { () });
	finish_program(launch($store, [ qw(openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=127.0.0.1 -keyout), "$dir/s3.key", '-out', "$dir/s3.crt" ]));
	spew("$dir/s3.json", encode_json({ identities => [ { name => 'tester', actions => [qw(Admin Read Write List)],
		credentials => [ { accessKey => $repository{S3_KEY}, secretKey => $repository{S3_KEY_SECRET} } ] } ] }));
	$weed = launch($store, [ qw(setpriv --pdeathsig KILL), $ENV{PAXOS_WEED}, "-logdir=$store->{dir}", 'server', "-dir=$store->{dir}", map({ "-$_=$port{$_}" } keys %port),
		qw(-ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=256 -volume.max=32 -s3 -s3.port.iceberg=0),
		"-s3.config=$dir/s3.json", "-s3.cert.file=$dir/s3.crt", "-s3.key.file=$dir/s3.key", map { "-$_.localSocket=$dir/$_.sock" } qw(filer s3) ],
		AWS_EC2_METADATA_DISABLED => 'true');
	PaxosCluster::poll('S3 answers', sub { $http->get("http://127.0.0.1:$port{'s3.port'}/status")->{success} });
	PaxosCluster::poll('a bucket', sub { $http->post("$bucket/")->{success} });
}
else
{
	@repository{qw(TYPE PATH)} = ('posix', "$dir/repository");
}

# ---- the nodes ----
my @nodes;
@nodes = run_nodes($dir, 3, sub {
	my ($n) = @_;
	return (%variables, map({ ("PGBACKREST_REPO1_$_" => $repository{$_}) } keys %repository),
		PGBACKREST_PG1_PATH => "$n->{dir}/data", PGBACKREST_PG1_PORT => $n->{port}, PGBACKREST_PG1_SOCKET_PATH => $n->{dir},
		PGBACKREST_LOCK_PATH => "$n->{dir}/lock", PGBACKREST_START_FAST => 'y', PGBACKREST_COMPRESS_TYPE => 'lz4',
		PAXOS_PEERS => join(',', map { "127.0.0.1:$_->{port}" } @nodes), PAXOS_NAME => "127.0.0.1:$n->{port}", PAXOS_SECRET_FILE => "$dir/secret",
		PAXOS_HTTP => "127.0.0.1:$n->{http}", POSTGRES_DB => 'app', POSTGRES_USER => 'app', POSTGRES_PASSWORD => 'password',
		PGUSER => 'app', PGDATABASE => 'app', PATH => "$n->{dir}/bin:$PaxosCluster::BINDIR:$ENV{PATH}");
});
my ($db1, $db2, $db3) = @nodes;
spew("$dir/secret", "the secret of the nodes, which is long enough\n");

# Like the official image's: the socket needs no password, and a temporary server gets the arguments.
spew("$dir/init", <<'END');
#!/bin/sh -e
[ ! -e "$PGDATA/PG_VERSION" ] || exit 0
initdb --no-sync --no-locale -E UTF8 -U app -A trust >/dev/null
pg_ctl start -s -o "$(printf "'%s' " "$@") -c listen_addresses= -p $PGBACKREST_PG1_PORT"
psql -Xq -h "${PGDATA%/*}" -p "$PGBACKREST_PG1_PORT" -c 'CREATE DATABASE app' postgres
pg_ctl stop -s
END
for my $number (1 .. 3)
{
	my $n = $nodes[ $number - 1 ];
	make_path("$n->{dir}/bin");
	spew("$n->{dir}/bin/hostname", "#!/bin/sh\necho db$number\n");
	chmod 0755, "$dir/init", "$n->{dir}/bin/hostname";
	@$n{qw(name http options arguments)} = ("db$number", PaxosCluster::free_port(), ["--init-command=$dir/init"],
		[ map { ('-c', $_) } @settings, 'paxos.max_databases=2' ]);
}

sub shell
{
	my ($n, $text) = @_;
	my $r = finish_program(launch($n, [ 'sh', '-ec', $text ], PGHOST => $n->{dir}, PGPORT => $n->{port}));
	die "$n->{name}: $text\n$r->{out}\n$r->{err}\n" if $r->{code};
	return $r->{out};
}
sub sql { my ($n, $database, $sql) = @_; return shell($n, "psql -XAtq -v ON_ERROR_STOP=1 $database <<'END'\n$sql\nEND") }
sub follow { my ($n, $part, $name) = @_; shell($n, $manual->take($part)->{text}); return pass("$n->{name}: $name") }
sub status { my ($n) = @_; return $http->get("http://127.0.0.1:$n->{http}/") }
sub await_http { my (@ready) = @_; for my $n (@ready) { PaxosCluster::poll("$n->{name} is ready", sub { status($n)->{success} }) } return }
sub lose { my ($n) = @_; stop($n, 'QUIT'); return remove_tree("$n->{dir}/data") }

run($_) for @nodes;
await_http(@nodes);
sql($db1, 'app', q{CREATE ROLE web LOGIN PASSWORD 'secret'; CREATE DATABASE wiki OWNER web;});
sql($db1, $_, q{CREATE TABLE item (id serial PRIMARY KEY, name text); INSERT INTO item (name) VALUES ('in the backup');}) for qw(app wiki);
follow($db2, 'export PGBACKREST', 'the job makes a backup');

lose($db2);
run($db2);
await_http($db2);
follow($db2, 'export PGBACKREST', '... also with a new volume');
sql($db1, $_, q{INSERT INTO item (name) VALUES ('in the archive');}) for qw(app wiki);
sub contents { my ($n) = @_; return join "\n", map { sql($n, $_, q{TABLE item ORDER BY id; SELECT rolpassword FROM pg_authid WHERE rolname = 'web';}) } qw(app wiki) }
my $expected = contents($db2);
shell($db2, 'psql -c CHECKPOINT && pgbackrest --stanza=db2 check');
SKIP:
{
	skip 'there is no SeaweedFS', 1 if !$weed;
	ok($http->get("$bucket$variables{PGBACKREST_REPO1_PATH}/backup/db2/backup.info")->{success}, 'the backups are in S3');
}

# ---- all volumes are lost ----
lose($_) for @nodes;
follow($db2, 'db2 restore', 'restore');
run($_) for @nodes;
says($db2, qr/this node has been quarantined/, 'the restored node is quarantined');
is(status($db2)->{content}, "This node is quarantined.\n", '... and says so over HTTP');
follow($db2, "postgres\npaxosctl recover", 'recover');
await_http(@nodes);
is(contents($_), $expected, "$_->{name} has all databases and the roles, up to the end of the archive") for @nodes;
follow($_, 'export PGBACKREST', 'backups go on') for $db1, $db2;

# The process that answers is the only child of "run" that stays a paxosctl.
my $first = $db3->{run}{pid};
kill 'KILL', grep { slurp("/proc/$_/comm") eq "paxosctl\n" } split ' ', slurp("/proc/$first/task/$first/children");
await_http($db3);
pass('"run" answers over HTTP again after that process was killed');

stop($_, 'QUIT') for @nodes;
if ($weed)
{
	kill 'KILL', $weed->{pid};
	finish_program($weed);
}
done_testing;
