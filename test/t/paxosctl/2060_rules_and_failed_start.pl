# The clients' rules of pg_hba.conf as a shared setting, what doctor says about them and about archiving, and the return to the
# last settings with which a server has started.
#
# Fails without: place_for_rules() and the queries of config/rules.c, fall_back() in config/fallback.c, compare_rules() of paxosctl.
use strict;
use warnings;
use Encode qw(encode);
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(4);
my ($n1, $n2, $n3, $n4) = $c->nodes;
my @three = ($n1, $n2, $n3);

# As on Debian, the third has the file outside its data directory.  Its last line has no end.
sub hba { my ($n) = @_; return $n == $n3 ? "$n->{dir}/hba.conf" : $n->datadir . '/pg_hba.conf' }
for my $n ($c->nodes)
{
	spew(hba($n), "local all all trust\nhost all postgres 127.0.0.1/32 trust" . ($n == $n3 ? '' : "\n"));
	$n->conf("unix_socket_directories = '$n->{dir}'\nhba_file = '" . hba($n) . "'");
	$n->restart;
}
chmod 0640, hba($n3);
ctl_ok($n1, [ 'init', @here, qw(--dbname app --replicate-database --restart) ], 'init');
join_cluster($_, invite($n1)) for $n2, $n3;
$c->{database} = 'app';
$n1->sql('CREATE ROLE web LOGIN');

sub admits { my ($n, %env) = @_; return try_psql($n, 'app', 'SELECT', PGUSER => 'web', %env)->{code} == 0 ? 'y' : 'n' }
sub all_admit { return join '', map { admits($_) } @three }
sub files { return join '', map { slurp(hba($_)) } @three }
sub reload { my ($n) = @_; return $n->sql('SELECT pg_reload_conf()') }
sub problems { my ($n) = @_; return join "\n", map { "$_->{member}: $_->{problem}" } @{ paxosctl($n, [qw(doctor --json)])->{json}{problems} } }
sub healthy { return PaxosCluster::poll('a healthy cluster', sub { my $r = paxosctl($n1, ['doctor']); $r->{code} == 0 or die "$r->{out}\n" }) }

# ---- doctor ----

healthy();
my $before = files();
my %own = map { $_ => slurp(hba($_)) } @three;
my ($web, $other) = ("\nhost app web 127.0.0.1/32 trust\n", "\nhost app other 10.0.0.0/8 radius radiusservers=127.0.0.1 radiussecrets=sesame\n");
sub add_lines { my @lines = @_; spew(hba($three[$_]), $own{ $three[$_] } . $lines[$_]), reload($three[$_]) for 0 .. 2; return }

add_lines('', $web, $web);
is(problems($_), 'node1: has other rules in pg_hba.conf than node2: it lacks "host app web 127.0.0.1 255.255.255.255 trust"', 'doctor finds a missing line') for $n1, $n2;
add_lines("$web$other", "$web$other", "$other$web");
like(problems($n1), qr/\Anode3: .* "host app other .* radius" comes earlier\z/, '... another order');
add_lines($other, $other =~ s/sesame/barley/r, $other);
like(problems($n1), qr/\Anode2: .* radius" has other options\z/, '... and other options, which it does not show');
add_lines($web, "\n# mine\r\nhost\tapp  web 127.0.0.1 255.255.255.255 trust\r\n", "$web${web}host replication standby 10.0.0.1/32 md5\n");
is(problems($n1), '', 'but not another spelling, or the rule of a standby');
add_lines('', "\nhost app web trust\n", '');
like(problems($n1), qr/\Anode2: has an error in pg_hba.conf.*line \d+/, 'it finds an error');
ctl_fails($n1, [ qw(config set pg_hba), $web ], 1, qr/"node2" objects.*pg_hba.conf" is invalid/s, '... with which no rules are set');
add_lines('', '', '');
utime time, time + 60, hba($n2);
is(problems($n1), 'node2: has not been reloaded since its pg_hba.conf was changed', 'and a change that is not in effect');
utime 1, 1, hba($n2);

# ---- what changes no node ----

for my $case (
	[ 'host app web 10.0.0.0/24 scram', qr/"host app web 10.0.0.0\/24 scram" has an error: invalid authentication method/ ],
	(map { [ $_, qr/could lock a superuser out/ ] } 'local all all reject', 'local app web,postgres reject', 'local all +pg_monitor reject'),
	(map { [ $_, qr/refers to a file/ ] } 'host app web,@users all trust', 'include_if_exists more.conf'),
	[ '# END paxosctl', qr/belongs to paxosctl/ ])
{
	ctl_fails($n1, [ qw(config set pg_hba), "host app a all md5\n$case->[0]" ], 1, $case->[1], $case->[0]);
}
ctl_fails($n1, [qw(config set pg_hba --value-file /dev/null)], 2, qr/no rules were given/, 'an empty file');
chmod 0440, hba($n3);
ctl_fails($n1, [ qw(config set pg_hba), $web ], 1, qr/"node3" objects.*could not write/s, 'a file that is read-only');
chmod 0640, hba($n3);
is(files() . all_admit(), "${before}nnn", 'none of these has changed a server');

# ---- files as people save them ----

my $rules = "# for caf\xc3\xa9\@example.org\nhost app web 127.0.0.1/32 \\\n  trust\nlocal app web reject\nhost all all all reject";
my $crlf = "$rules\n" =~ s/\n/\r\n/gr;
utf8::decode(my $characters = $crlf);
for my $saved ($rules, "\xef\xbb\xbf$crlf", "\xff\xfe" . encode('UTF-16LE', $characters))
{
	spew("$c->{dir}/rules.conf", $saved);
	ctl_ok($n2, [ qw(config set pg_hba --value-file), "$c->{dir}/rules.conf" ], 'the rules are set');
	is(ctl_ok($n3, [qw(config show pg_hba)], 'show')->{out}, $rules, '... as they were meant');
}
is(all_admit(), 'yyy', 'all members admit the application');
is(admits($n3, PGHOST => $n3->{dir}) . admits($n3, PGUSER => 'postgres'), 'nn', "the rules precede a server's own");
is(admits($n3, PGUSER => 'postgres', PGHOST => $n3->{dir}), 'y', 'but a superuser has the local socket');
is(problems($n1), '', '... and the nodes log in to each other');
like(ctl_ok($n1, [qw(config show)], 'show')->{out}, qr/^pg_hba( +\(rules\)){4}$/m, 'the list has no rules, which can have passwords');
is((stat hba($n3))[2] & oct 777, oct 640, 'the file keeps its mode');
ctl_ok($n1, [qw(config reset pg_hba)], 'reset');
is(files(), $before, '... leaves the files as they were');

# ---- a member that is down, and one that joins ----

$n3->stop;
is_deeply(ctl_ok($n1, [ qw(config set pg_hba --json), $web ], 'set')->{json}{not_reached}, ['node3'], 'a member is down');
$n3->start;
ok(PaxosCluster::poll('the rules', sub { admits($n3) eq 'y' }), '... and adopts the rules when it is back');
join_cluster($n4, invite($n1));
is(admits($n4), 'y', 'so does a new one');

# ---- a start that fails although the trial has succeeded ----

my $too_long = 'x' x 300;
sub config { my (@arguments) = @_; return ctl_ok($n1, [ 'config', @arguments ], "config $arguments[0] $arguments[1]") }
config(qw(set checkpoint_timeout 6min));
$_->restart for $n2, $n3;
$_->poll_sql('SELECT can_write FROM paxos_health()', 't') for $n2, $n3;
config(@$_) for [qw(set checkpoint_timeout 7min)], [qw(set checkpoint_timeout 8min)], [qw(set timezone Asia/Tokyo)],
  [qw(set logging_collector on)], [ qw(set log_filename), $too_long ];
$n2->sql('ALTER SYSTEM SET random_page_cost = 3');
like(paxosctl($n1, ['status'])->{out}, qr/^Member "node2" needs a restart for logging_collector\.$/m, 'status shows a pending restart');
ok(paxosctl($n1, [qw(status --json)])->{json}{members}[1]{needs_restart}, '... also as JSON');

my $values = q{SELECT string_agg(current_setting(name), ' ') FROM unnest('{checkpoint_timeout,timezone,logging_collector,random_page_cost}'::text[]) name};
$n2->stop;
isnt(finish_program(start_program($n2, [ qw(pg_ctl start -l), $n2->logfile ]))->{code}, 0, 'a server does not start');
like(slurp($n2->logfile), qr/"log_filename" has its former value again/, '... and says what it has done');
$n2->start;
is($n2->sql($values), '6min Asia/Tokyo off 3', 'the next start has the last shared values that worked, those of sessions, and its own');
my $alarm = q{SELECT detail FROM paxos.alarms WHERE alarm = 'setting not adopted'};
PaxosCluster::poll('the alarm', sub { $n2->sql($alarm) =~ /log_filename/ });
like(paxosctl($n1, [qw(config show)])->{out}, qr/node2 has not adopted log_filename: the server did not start/, 'which is reported');
$n2->sql('SELECT paxos.fetch_settings(0)');
unlike(slurp($n2->datadir . '/postgresql.auto.conf'), qr/xxx/, 'the value is not tried again');

ctl_fails($n3, ['restart'], 1, qr/did not start.*running again with its former configuration/s, 'restart starts the server a second time');
PaxosCluster::poll('the alarm', sub { $n3->sql($alarm) =~ /log_filename/ });
config(@$_) for [qw(reset log_filename)], [qw(reset logging_collector)];
$_->poll_sql("SELECT NOT EXISTS ($alarm) AND current_setting('checkpoint_timeout') = '8min'") for $n2, $n3;
pass('after a correction, the other values return');

# ---- archiving ----

$n2->conf("archive_mode = on\narchive_command = 'true'");
ctl_ok($n2, [qw(restart --force)], 'one member archives');
is(join(' ', problems($n1) =~ /^(\w+): does not archive its WAL, but node2 does$/mg), 'node1 node3 node4', 'doctor names the others');
$n2->sql($_) for q{ALTER SYSTEM SET archive_command = 'false'}, 'SELECT pg_reload_conf()';
$n2->poll_sql('SELECT failed_count > 0 FROM pg_stat_archiver, pg_create_restore_point($$x$$), pg_switch_wal()');
like(problems($n1), qr/^node2: fails to archive/m, '... and a command that fails');

done_testing;
