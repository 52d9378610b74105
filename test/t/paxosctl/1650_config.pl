# paxosctl config: one value on all members, also on one that is down or joins later, and never one that keeps a server out.
#
# Fails without: check_setting() in fetch_settings() (sql/1.4/60-settings.sql), the digests of config/watch.c, the trial of config/trial.c.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use PaxosCtl;
use PaxosManual;
use Test::More;

my $c = empty_servers(4);
my ($n1, $n2, $n3, $n4) = $c->nodes;
my @three = ($n1, $n2, $n3);
$_->conf("shared_preload_libraries = 'auto_explain'\nwal_level = logical") for @three;
ctl_ok($n1, [ 'init', @here, qw(--dbname app --replicate-database --restart) ], 'init');
join_cluster($_, invite($n1)) for $n2, $n3;
$c->{database} = 'app';

sub show { my ($name, @nodes) = @_; return join '|', map { $_->sql("SHOW $name") } @nodes ? @nodes : @three }
sub files { return join '', map { slurp($_->datadir . '/postgresql.auto.conf') } @three }
sub config { my ($n, @arguments) = @_; return ctl_ok($n, [ qw(config --json), @arguments ], "config @arguments")->{json} }
sub healthy { return PaxosCluster::poll('a healthy cluster', sub { my $r = paxosctl($n1, ['doctor']); $r->{code} == 0 or die "$r->{out}\n" }) }
healthy();

# ---- the manual ----

my ($change, $restart) = PaxosManual::sections("$FindBin::RealBin/../../../docs/operations.md", 'Change a setting', 'Restart a server');
my $said = finish_program(start_program($n2, [ 'sh', '-ec', $change->{text} ]));
is($said->{code}, 0, "the manual's commands") or die "$said->{err}\n";
cmp_ok(scalar(() = $change->{text} =~ /^paxosctl /mg), '<=', 5, 'which are few');
is(show('work_mem'), '64MB|64MB|64MB', 'set work_mem at once');
is_deeply([ $said->{err} =~ /after a restart of (.*?)\./g ], ['node1, node2, node3'], 'and say who needs a restart for max_connections');
like($said->{out}, qr/^work_mem +64MB +64MB +64MB +64MB\n.*^node3 needs a restart for max_connections/ms, 'as does show');
is(finish_program(start_program($_, [ 'sh', '-ec', $restart->{text} ]))->{code}, 0, "node $_->{number} is restarted") for $n1, $n2;
follow_doctor($n1, qr/^node3: has changed settings that need a restart: max_connections$/, 'doctor knows the last one');
is(show('max_connections'), '300|300|300', 'all have the value');

# ---- values as in postgresql.conf ----

config($n1, qw(set SEARCH_PATH), q{"$user", Public, "it's, \ odd"});
is(show('search_path', $n3), q{"$user", public, "it's, \ odd"}, 'a list');
config($n3, qw(set log_temp_files -1));
is(config($n1, qw(set timezone Asia/Tokyo))->{name}, 'TimeZone', 'a name in any case');
is_deeply([ map { $_->{value} } @{ config($n2, qw(show timezone))->{settings}[0]{members} } ], [ ('Asia/Tokyo') x 3 ], "show has the servers' values, not its session's");
config($n2, qw(reset search_path));
is(show('search_path', $n1), '"$user", public', 'reset');

# ---- what changes no node ----

$n3->sql('ALTER SYSTEM SET superuser_reserved_connections = 40');
$n2->sql(q{SELECT pg_create_logical_replication_slot('feed', 'pgoutput')});
my $before = files();
for my $case (
	[ 'set work_mem lots', qr/invalid value/ ],
	[ 'set wrok_mem 1MB', qr/unrecognized configuration parameter/ ],
	[ 'reset wrok_mem', qr/unrecognized configuration parameter/ ],
	[ 'set block_size 4096', qr/cannot be changed/ ],
	(map { [ "set $_", qr/belongs to one server/ ] } 'Port 1', 'ssl off', 'session_preload_libraries missing', 'pre_auth_delay 60',
		'log_filename missing/log', 'paxos.fence 1', $n1->sql('SHOW server_version_num') < 170000 ? 'db_user_namespace on' : 'allow_alter_system off'),
	[ 'set shared_preload_libraries auto_explain', qr/must contain paxos_ext/ ],
	[ 'set shared_preload_libraries paxos_ext,missing', qr/would not start.*missing/s ],
	[ 'set shared_preload_libraries paxos_ext,/tmp/other', qr/belongs to one server/ ],
	[ 'set fsync off', qr/must keep its default/ ],
	[ 'set archive_timeout 1 --dry-run', qr/would/, 0 ],
	[ 'set work_mem', qr/invalid arguments/, 2 ],
	[ 'set shared_buffers 7TB', qr/more memory/ ],
	[ 'set max_worker_processes 4', qr/too low/ ],
	(map { [ "set $_", qr/"node2" objects.*too low for its replication slots/s ] } 'wal_level replica', 'max_replication_slots 0'),
	[ 'set max_wal_size 16', qr/would not start.*max_wal_size/s ],
	[ 'set log_filename pg-%D.log', qr/would not start.*slashes/s ],
	[ 'set wal_level minimal', qr/would not start.*max_wal_senders/s ],
	[ 'set max_connections 60', qr/"node3" objects.*too low/s ],
	[ 'set max_connections 35', qr/"node3" objects.*would not start.*superuser_reserved_connections/s ])
{
	ctl_fails($n1, [ 'config', split / /, $case->[0] ], $case->[2] // 1, $case->[1], "config $case->[0]");
}
is(files(), $before, 'none of these has changed a server');
$n3->sql('ALTER SYSTEM RESET superuser_reserved_connections');

# ---- the list of libraries ----

my $LIST = 'shared_preload_libraries';
$n3->fails("ALTER SYSTEM SET $LIST = $_", '22023', qr/must contain paxos_ext/, "ALTER SYSTEM rejects $_", database => 'postgres')
  for 'pg_stat_statements', q{'paxos_ext, pg_stat_statements'}, q{''};
$n3->fails("ALTER SYSTEM SET $LIST = paxos_ext, missing", '22023', qr/would not start.*missing/s, 'and a library that is missing');
is(files(), $before =~ s/\nsuperuser_reserved[^\n#]*//r, 'before it writes');

my $file = $n3->datadir . '/postgresql.conf';
my $original = slurp($file);
spew($file, "$original\n$LIST = 'paxos_ext, missing'\n");
ctl_fails($n3, ['restart'], 1, qr/could not start with $LIST.*"missing"/s, 'so does restart');
spew($file, "$original\n$LIST = 'auto_explain'\n");
ctl_fails($n3, ['restart'], 1, qr/would lack paxos_ext/, 'which also needs paxos_ext');
config($n1, 'set', $LIST, 'paxos_ext, pg_stat_statements');
$n3->fails("ALTER SYSTEM $_", '22023', qr/must contain paxos_ext/, "$_ would uncover that line") for 'RESET ALL', "RESET $LIST", "SET $LIST TO DEFAULT";
ctl_ok($n3, ['restart'], 'config sets the list');
is(show($LIST, $n3), 'paxos_ext, pg_stat_statements', 'on all members');
spew($file, $original);
config($n1, 'reset', $LIST);
ctl_ok($n3, ['restart'], 'and resets it');

# ---- secrets, and who may ----

spew("$c->{dir}/secret", "open sesame\r\n");
$said = ctl_ok($n1, [ qw(config set paxos.digest_secret --value-file), "$c->{dir}/secret" ], 'a secret');
is(show('paxos.digest_secret', $n2), 'open sesame', 'reaches the others');
$n3->sql(q{ALTER SYSTEM SET paxos.digest_secret = 'open barley'});
$n3->reload;
$n3->poll_sql('SHOW paxos.digest_secret', 'open barley');
my $differs = ctl_fails($n1, ['doctor'], 4, qr/node3: has another value of paxos.digest_secret/, 'doctor compares it');
unlike(join('', map { @$_{qw(out err)} } $said, $differs, paxosctl($n1, [qw(config show)])), qr/sesame|barley/, 'and nothing prints it');
config($n1, qw(reset paxos.digest_secret));

$n1->sql(q{CREATE ROLE clerk LOGIN PASSWORD 'clerk' IN ROLE pg_read_all_data, pg_write_all_data, pg_monitor});
my %clerk = (PGUSER => 'clerk', PGPASSWORD => 'clerk');
ctl_fails($n1, [qw(config set work_mem 1MB)], 1, qr/not a superuser/, 'an ordinary role cannot set', env => \%clerk);
like(try_psql($n1, 'app', $_, %clerk)->{err}, qr/permission denied|written by paxos_ext only/, "nor $_")
  for 'TABLE paxos.setting', 'SELECT paxos.shared_settings()', q{INSERT INTO paxos.setting VALUES ('work_mem', '1MB', 1)};
$n1->sql('GRANT EXECUTE ON FUNCTION paxos.share_setting TO clerk');
like(try_psql($n1, 'app', q{SELECT paxos.share_setting('work_mem', '1MB')}, %clerk)->{err}, qr/permission denied/, 'not even with EXECUTE');
$n1->sql('GRANT EXECUTE ON FUNCTION paxos.alter_system, paxos.try_setting TO clerk');
like(try_psql($n1, 'app', "SELECT paxos.$_", %clerk)->{err}, qr/must be superuser/, "nor $_")
  for q{alter_system($$work_mem$$, '1MB', false)}, q{try_setting('work_mem', '1MB', 'port')};

# ---- doctor ----

$n1->sql($_) for q{ALTER SYSTEM SET DateStyle = 'SQL, DMY'}, q{ALTER SYSTEM SET search_path = a, "B"}, q{ALTER SYSTEM SET work_mem = '7MB'},
  'ALTER SYSTEM SET paxos.row_locks = local', 'ALTER SYSTEM SET random_page_cost = 2';
$n1->reload;
$n1->poll_sql('SHOW work_mem', '7MB');
is(join(' ', sort map { "$_->{member}:" . (split / /, $_->{problem})[1] } @{ paxosctl($n1, [qw(doctor --json)])->{json}{problems} }),
	'node1:DateStyle node1:paxos.row_locks node1:search_path node1:work_mem', 'doctor names the odd member, for settings that are shared or affect results');
follow_doctor($n1, qr/^node1: has $_/, "its fix for $_ works") for qw(DateStyle paxos.row_locks search_path work_mem);

# ---- a member that is down ----

$n3->sql('ALTER SYSTEM SET superuser_reserved_connections = 70');
$n3->stop;
is_deeply(config($n1, qw(set work_mem 8MB))->{not_reached}, ['node3'], 'one member is down');
config($n2, @$_) for [qw(set work_mem 9MB)], [qw(reset TimeZone)], [qw(set max_connections 70)], [qw(set auto_explain.log_min_duration 1h)];
$n1->stop;
ctl_fails($n2, [qw(config set work_mem 1MB)], 5, qr/no quorum/, 'without a majority, nothing is set');
is(config($n2, qw(show work_mem))->{settings}[0]{members}[1]{value}, '9MB', 'but shown');
$n3->start;
$n3->poll_sql('SHOW work_mem', '9MB');
isnt(show('TimeZone', $n3), 'Asia/Tokyo', 'it adopts the last value, and a reset');
$n1->start;
my $alarm = q{SELECT detail FROM paxos.alarms WHERE alarm = 'setting not adopted'};
$n3->poll_sql($alarm, "this server rejects the cluster's value for max_connections");
like(paxosctl($n1, [qw(config show)])->{out}, qr/node3 has not adopted max_connections: the server would not start/, 'but not a value with which it would not start');
$n3->restart;
$n3->sql('ALTER SYSTEM RESET superuser_reserved_connections');
$n3->reload;
$n3->poll_sql("SELECT NOT EXISTS ($alarm)");
like(slurp($n3->datadir . '/postgresql.auto.conf'), qr/^max_connections = '70'/m, 'until the cause is removed');

# ---- a server that joins ----

like(join_cluster($n4, invite($n1))->{err}, qr/could not adopt .* auto_explain.log_min_duration: unrecognized.*need a restart: max_connections/s,
	'join says what a new server lacks');
is(show('work_mem', $n4), '9MB', 'it has the other settings');
ctl_fails($n1, [qw(config set auto_explain.log_analyze on)], 1, qr/"node4" objects/, 'a setting must be known to all');
config($n4, qw(reset auto_explain.log_min_duration));
$n4->poll_sql("SELECT NOT EXISTS ($alarm)");
unlike(files(), qr/auto_explain/, 'but a reset need not');
ctl_ok($n4, ['leave'], 'the server leaves');
is($n4->sql('SELECT count(*) FROM paxos.setting'), 0, 'and would bring no settings to another cluster');

done_testing;
