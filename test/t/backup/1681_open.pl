# paxosctl open: a backup becomes an ordinary server, and disturbs nothing that its original uses.  Other commands advise it on a copy.
use strict;
use warnings;
use File::Path qw(make_path);
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($db1, $db2) = $c->nodes;
my $dir = $c->{dir};
make_path("$dir/archive", "$dir/space");
spew($_, slurp($_) . "\nhost replication postgres 127.0.0.1/32 trust\n") for $db1->datadir . '/pg_hba.conf';
$db1->conf("archive_mode = on\nmax_prepared_transactions = 2\nlog_connections = on\nwal_level = logical");
psql($db1, 'postgres', "ALTER SYSTEM SET archive_command = 'cp %p $dir/archive/%f'; ALTER SYSTEM SET recovery_end_command = 'touch $dir/ended'");
ctl_ok($db1, [ 'init', @here, qw(--dbname app --replicate-database --restart) ], 'init');
join_cluster($db2, invite($db1));
$c->{database} = 'app';
$db1->sql(q{CREATE TABLE seat (id serial PRIMARY KEY, holder text); INSERT INTO seat (holder) VALUES ('ada'); SELECT paxos_kv_put('colour', '"blue"')});
psql($db1, 'postgres', q{CREATE TABLE news (id int PRIMARY KEY); CREATE PUBLICATION news FOR TABLE news});
psql($db1, 'postgres', q{SELECT pg_create_logical_replication_slot('news', 'pgoutput')});
$db1->sql('CREATE TABLE news (id int PRIMARY KEY)');
$db1->sql("CREATE SUBSCRIPTION news CONNECTION 'host=127.0.0.1 port=$db1->{port} dbname=postgres user=postgres' PUBLICATION news
	WITH (create_slot = false, copy_data = false)");
$db1->poll_sql('SELECT active FROM pg_replication_slots');
psql($db1, 'postgres', q{BEGIN; CREATE TABLE waiting (); PREPARE TRANSACTION 'one'});

sub back_up
{
	my ($name, @options) = @_;
	return $db1->copy($name, sub { $db1->run('base backup', 'pg_basebackup', '-d', $db1->conninfo, '-D', $_[0]->datadir, qw(-c fast --no-sync), @options) });
}

# As a server of the cluster, the copy is stopped if the test fails.
sub open_copy
{
	my ($copy, $options, %opt) = @_;
	$copy->{running} = 1;
	return paxosctl($copy, [ 'open', $copy->datadir, @$options ], %opt);
}

sub on_copy { my ($copy, $sql) = @_; return psql($copy, 'app', $sql, PGHOST => $copy->datadir, PGPORT => 5432) }

# ---- what is refused ----
ctl_fails($db1, ['open'], 2, qr/no directory specified/, 'it needs a directory');
ctl_fails($db1, [ 'open', $dir ], 1, qr/is not a data directory/, 'with a backup');
ctl_fails($db1, [ 'open', '--copied', $db1->datadir ], 1, qr/a server is running/, 'a running member is refused');
$db2->stop;
my $is_marked = -s $db2->datadir . '/paxos_ext.mark' && slurp($db2->datadir . '/paxos_ext.mark') =~ /born/;
ctl_fails($db2, [ 'open', '--copied', $db2->datadir ], 1, qr/has the original files of a member/, 'and so is a stopped one') if $is_marked;
system(qw(cp -a), $db2->datadir, "$dir/files") == 0 or die "cp failed\n";
ctl_fails($db2, [ 'open', "$dir/files" ], 1, qr/is not a restored backup/, 'a copy of its files needs --copied');
ctl_ok($db2, [ qw(open --copied --dry-run), "$dir/files" ], 'with which it is accepted');
$db2->start;

# ---- to a point in time, from a backup that is set up as a standby of its original ----
my $copy = back_up('pitr', '-R');
my $late = back_up('late');
$db1->sql(q{INSERT INTO seat (holder) VALUES ('bob')});
my $time = $db1->sql('SELECT now()');
$db1->sql('DELETE FROM seat');
my $segment = $db1->sql('SELECT pg_walfile_name(pg_switch_wal())');
$db1->poll_sql("SELECT last_archived_wal >= '$segment' FROM pg_stat_archiver");
$copy->conf("restore_command = 'cp $dir/archive/%f %p'\nRecovery_Target_Time='$time'\ndata_directory = '" . $db1->datadir . "'");
rename $copy->datadir . '/pg_hba.conf', "$dir/shared_hba.conf" or die "rename: $!\n";
symlink "$dir/shared_hba.conf", $copy->datadir . '/pg_hba.conf' or die "symlink: $!\n";
my $hba = slurp("$dir/shared_hba.conf");

is(open_copy($copy, ['--dry-run'])->{code}, 0, 'a dry run');
ok(-e $copy->datadir . '/standby.signal', 'changes nothing');
my %logged = map { $_->{number} => $_->log_size } $c->nodes;
my $r = open_copy($copy, ['--json']);
is($r->{json}{host}, $copy->datadir, 'the copy is opened') or die "$r->{err}\n";
unlike($r->{err}, qr/rejoin|amnesia/, 'with no advice for a member');
unlike($db1->log_since($logged{1}), qr/replication connection/, 'without streaming from its original, as a standby or a subscriber');
is(on_copy($copy, 'SELECT holder FROM seat ORDER BY id; TABLE paxos_kv'), qq{ada\nbob\ncolour|"blue"}, 'it has the rows of that time, and those of paxos.kv');
is( on_copy($copy, q{INSERT INTO seat DEFAULT VALUES RETURNING id > 2; SELECT count(*) FROM pg_extension WHERE extname = 'paxos_ext'; SHOW shared_preload_libraries;
		SHOW listen_addresses; SHOW max_worker_processes; SHOW archive_mode}),
	"t\n0\n\n\n0\noff",
	'it is an ordinary server, without network, workers and archiving');
is(join(' ', glob("$dir/archive/00000002* $dir/ende[d]")), '', 'the archive is untouched');
is(slurp("$dir/shared_hba.conf"), $hba, 'and so is a file that the copy had a link to');
is(open_copy($copy, [])->{code}, 0, 'the command can be repeated');
$copy->stop;

$late->conf("restore_command = 'cp $dir/archive/%f %p'\nrecovery_target_time = '2999-01-01'");
spew($late->datadir . '/recovery.signal', '');
like(open_copy($late, [])->{err}, qr/did not start.*recovery ended before/s, 'a target that the archive does not reach is an error');
$late->{running} = 0;

# ---- a copy that was started as it is ----
$db1->sql(q{INSERT INTO seat (holder) VALUES ('eve'); CREATE VIEW colour AS SELECT paxos_kv_get('colour')});
$copy = back_up('started');
$copy->conf('archive_mode = off');
$copy->start;
$copy->poll_sql(q{SELECT state = 'fenced' FROM paxos.status});
$copy->fails('TABLE seat', '55000', qr/paxosctl open/, "the server's hint names the command");
ctl_fails($copy, $_, 1, qr/This server is a copy.*paxosctl open --copied/s, "so does $_->[0]") for ['rejoin'], ['leave'];
my ($fix, @more) = map { $_->{command} } map { @{ $_->{commands} } } grep { $_->{problem} =~ /amnesia/ } @{ paxosctl($copy, [qw(doctor --json)])->{json}{problems} };
is("@more", '', 'doctor has one fix');
$r = finish_program(start_program($copy, [ 'sh', '-ec', $fix ]));
like($r->{err}, qr/keeps the extension/, 'which opens the copy; a view keeps the extension there');
is(on_copy($copy, 'SELECT holder FROM seat'), 'eve', 'the tables are kept');
$copy->stop;

# ---- a prepared transaction of the cluster ----
$db1->sql(q{BEGIN; INSERT INTO seat (holder) VALUES ('joe'); PREPARE TRANSACTION 'transfer'});
$copy = back_up('prepared');
$db1->sql(q{ROLLBACK PREPARED 'transfer'});
$r = open_copy($copy, []);
like("$r->{code} $r->{err}", qr/^1 .*has prepared transactions.*"app" has 'transfer'.*--rollback-prepared/s, 'a prepared transaction is not discarded');
like(open_copy($copy, ['--rollback-prepared'])->{err}, qr/are rolled back.*'transfer'/, 'unless the command says so');
is(on_copy($copy, 'SELECT holder FROM seat; SELECT gid FROM pg_prepared_xacts'), "eve\none", "PostgreSQL's own stay prepared");
$copy->stop;

# ---- tablespaces ----
$copy = back_up('before');
psql($db1, 'postgres', "CREATE TABLESPACE space LOCATION '$dir/space'");
psql($db1, 'postgres', 'CREATE TABLE spaced TABLESPACE space AS SELECT 1');
$segment = $db1->sql('SELECT pg_walfile_name(pg_switch_wal())');
$db1->poll_sql("SELECT last_archived_wal >= '$segment' FROM pg_stat_archiver");
$copy->conf("restore_command = 'cp $dir/archive/%f %p'");
spew($copy->datadir . '/recovery.signal', '');
like(open_copy($copy, [])->{err}, qr/the WAL creates a tablespace/, 'the replay stops before it writes to a tablespace of the original');
$copy->{running} = 0;

$copy = back_up('spaces', '-T', "$dir/space=$dir/node1spaces/data.tablespaces/one");
spew($copy->datadir . '/tablespace_map', "1 $dir/space\n");
like(open_copy($copy, [])->{err}, qr/"tablespace_map" can lead out of the copy/, 'a map to the tablespaces of the original is refused');
unlink $copy->datadir . '/tablespace_map' or die "unlink: $!\n";
symlink "$dir/space", $copy->datadir . '/pg_tblspc/1' or die "symlink: $!\n";
like(open_copy($copy, [])->{err}, qr{"pg_tblspc/1" leads out of the copy}, 'and so is a link');
unlink $copy->datadir . '/pg_tblspc/1' or die "unlink: $!\n";
$r = open_copy($copy, [ '--port', $db1->{port} ], env => { PGHOSTADDR => '127.0.0.1' });
like($r->{err}, qr/leads to another server than the copy/, 'a connection that the environment leads to the original is not used');
is(open_copy($copy, [])->{code}, 0, 'a tablespace beside the copy is accepted');
$copy->stop;

is($_->sql('SELECT holder, (SELECT count(*) FROM paxos.alarms WHERE alarm <> $$no failure tolerated$$) FROM seat'), 'eve|0', "db$_->{number} has noticed nothing") for $c->nodes;

done_testing;
