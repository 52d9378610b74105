# Every block of recovery.md, carried out on the cluster that installation.md forms: with paxosctl,
# and with a replicated server.
use strict;
use warnings;
use File::Path qw(make_path remove_tree);
use PaxosCtl;
use PaxosPages;
use Test::More;

my $c = empty_servers(4);
my ($db1, $db2, $db3, $db4) = $c->nodes;
$db4->stop;
my $manual = PaxosPages->new($c, 'recovery');
make_path("$c->{dir}/archive");
$db2->conf("archive_mode = on\narchive_command = 'cp %p $c->{dir}/archive/%f'");
spew($_, slurp($_) . "\nhost replication postgres 127.0.0.1/32 trust\n") for map { $_->datadir . '/pg_hba.conf' } $db1, $db2;
$manual->install;

$db1->sql(q{CREATE SCHEMA shop AUTHORIZATION web; CREATE TABLE shop.orders (id serial PRIMARY KEY, item text); CREATE INDEX by_item ON shop.orders (item);
	INSERT INTO shop.orders (item) SELECT 'item ' || g FROM generate_series(1, 100) g; SELECT paxos_kv_put('colour', '"blue"');
	GRANT EXECUTE ON FUNCTION paxos_health TO web; GRANT SELECT ON paxos.kv TO web});
my $contents = q{TABLE seat ORDER BY id; SELECT count(*), md5(string_agg(o::text, ',' ORDER BY id)) FROM shop.orders o; SELECT paxos_kv_get('colour');
	SELECT pg_get_indexdef('shop.by_item'::regclass), relacl, rolpassword FROM pg_class, pg_authid WHERE relname = 'seat' AND rolname = 'web'};
my $expected = $db1->sql($contents);

# The same for the other databases, with what belongs to a database itself.
my @others = ('wiki', 'postgres', q{it's a=b});
sub in_others
{
	my ($n) = @_;
	return join "\n", $n->sql(q{SELECT datname, datdba::regrole, has_database_privilege('public', oid, 'CONNECT'), datcollate, shobj_description(oid, 'pg_database'),
		(SELECT setconfig FROM pg_db_role_setting WHERE setdatabase = d.oid AND setrole = 'web'::regrole) FROM pg_database d WHERE datname IN ('app', 'wiki') ORDER BY 1}),
	  map { psql($n, $_, 'TABLE page') } @others;
}

sub is_member
{
	my ($n, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n->poll_sql('SELECT voter AND can_write FROM paxos.members, paxos_health() WHERE self');
	$n->sql('UPDATE seat SET holder = holder');
	return is($n->sql($contents), $expected, "$name: it votes, writes, and has the data");
}

sub await_quarantine { my ($n) = @_; return $n->poll_sql(q{SELECT state = 'fenced' FROM paxos.status}) }

# Copies the files of db3, does something, and starts the server on the copy.
sub start_from_copy
{
	my ($meanwhile) = @_;
	$db3->stop;
	system('cp', '-a', $db3->datadir, "$db3->{dir}/copy") == 0 or die "cp has failed\n";
	$meanwhile->();
	remove_tree($db3->datadir);
	rename "$db3->{dir}/copy", $db3->datadir or die "rename: $!\n";
	$db3->start;
	return await_quarantine($db3);
}

$db2->fails(q{SELECT paxos_table_definition('pg_class')}, '42809', qr/is not a consensus table/, 'only consensus tables have a definition to save');

# ---- quarantine ----
start_from_copy(sub { $db3->start; is_member($db3, 'after the copy'); $db3->stop });
$manual->run('paxosctl rejoin');
is_member($db3, 'an old copy has rejoined');
start_from_copy(sub { });
$manual->run('paxos_trust_node');
is_member($db3, 'moved files are trusted');

# ---- stuck ----
$db3->sql('SET paxos.ddl = tables; CREATE TABLE chair (id int) USING heap');
$db3->stop;
$db1->sql('CREATE TABLE chair (id int PRIMARY KEY)');
$db3->start;
$manual->await('stuck_why', qr/\At\|\d+\|.*chair/, 'a stuck node says why');
my $refusal = PaxosCluster::poll('the others answer', sub { my $r = $manual->attempt('paxos_fail_command'); $r->{err} =~ /has applied/ && $r });
like($refusal->{err}, qr/cannot fail a command that node \d+ has applied/, 'what others have applied cannot be failed');
$db3->sql('DROP TABLE chair');
$manual->await('stuck_why', qr/\Af\|/, 'it continues without the local table');

# ---- diverged ----
$manual->await('paxos_verify', qr/\A(?:.*\|t\|[^|\n]*\n?){3}\z/, 'three nodes agree');
$db3->sql(q{SET paxos.ddl = tables; SET allow_system_table_mods = on;
	UPDATE pg_class SET relam = (SELECT oid FROM pg_am WHERE amname = 'heap') WHERE oid = 'seat'::regclass;
	UPDATE pg_trigger SET tgenabled = 'D' WHERE tgrelid = 'seat'::regclass;
	UPDATE seat SET holder = 'nobody';
	UPDATE pg_trigger SET tgenabled = 'A' WHERE tgrelid = 'seat'::regclass;
	UPDATE pg_class SET relam = (SELECT oid FROM pg_am WHERE amname = 'paxos') WHERE oid = 'seat'::regclass});
is(scalar(() = $manual->run('paxos_verify') =~ /\|f\|[^|]*$/mg), 1, 'one differs');
$db3->poll_sql(q{SELECT count(*) = 1 FROM paxos.alarms WHERE alarm = 'divergence'});
$manual->run('paxos_resync');
$db3->poll_sql('SELECT count(*) = 0 FROM paxos.alarms');
is_member($db3, 'resynchronized');

# ---- a mistake is undone by point-in-time recovery ----
# 1343_pgbackrest.pl uses pgBackRest, whose Debian package does not know all versions of PostgreSQL.
my $copy = $db2->copy('restored', sub { $db2->run('base backup', 'pg_basebackup', '-d', $db2->conninfo, '-D', $_[0]->datadir, qw(-c fast --no-sync)) });
$db1->sql(q{INSERT INTO shop.orders (item) VALUES ('after the base backup')});
$expected = $db2->sql($contents);
$copy->conf("restore_command = 'cp $c->{dir}/archive/%f %p'\nrecovery_target_time = '" . $db2->sql('SELECT now()') . "'");
spew($copy->datadir . '/recovery.signal', '');
$db2->sql('DELETE FROM shop.orders');
my $segment = $db2->sql('SELECT pg_walfile_name(pg_switch_wal())');
$db2->poll_sql("SELECT last_archived_wal >= '$segment' FROM pg_stat_archiver");
$copy->{running} = 1;
ctl_ok($copy, [ 'open', $copy->datadir ], 'the backup is opened');
$copy->run('dump', qw(pg_dump -Fc -U postgres -p 5432 -h), $copy->datadir, '-f', "$c->{dir}/app.dump", 'app');
$copy->stop;
$manual->run('pg_restore --clean');
is_member($_, "db$_->{number} is back at that time") for $db1, $db2, $db3;

# ---- a standby takes the place of its primary ----
$db1->sql('SET paxos.ddl = tables; CREATE TABLE ordinary AS SELECT 7 AS seven');
remove_tree($db4->datadir);
$db4->run('base backup', 'pg_basebackup', '-d', $db1->conninfo, '-D', $db4->datadir, qw(-c fast --no-sync -R));
$db4->conf("port = $db4->{port}");
$db4->start;
$db1->kill9;
$db4->sql('SELECT pg_promote()');
await_quarantine($db4);
$manual->run('paxosctl leave', on => 'db4');
join_cluster($db4, ctl_ok($db2, [qw(replace db1)], 'replace')->{out}, qw(--name db4));
is_member($db4, 'a promoted standby');
is($db4->sql(q{TABLE ordinary; SELECT string_agg(name, ' ' ORDER BY name) FROM paxos.members}), "7\ndb2 db3 db4", 'with its local table, in place of db1');

# ---- a majority is lost ----
$db2->sql(q{CREATE DATABASE wiki OWNER web TEMPLATE template0 LOCALE 'POSIX'; CREATE DATABASE "it's a=b"});
$db2->sql("REVOKE CONNECT ON DATABASE $_ FROM PUBLIC; COMMENT ON DATABASE $_ IS 'ours'; ALTER ROLE web IN DATABASE $_ SET work_mem = '5MB'") for qw(app wiki);
psql($db2, $_, 'CREATE TABLE page AS SELECT current_database()::text AS title') for @others;
my $others = in_others($db2);
$manual->run('pg_dumpall');
$db2->sql('DROP DATABASE wiki');
$manual->run('wiki.dump');
is(in_others($db3), $others, 'a dropped database is back');
$_->kill9 for $db3, $db4;
$db2->poll_sql('SELECT count(*) FROM paxos.members WHERE connected AND NOT self', 0);
like($manual->attempt("paxosctl recover\n")->{err}, qr/may lack.*would be kept.*--accept-loss/s, 'a survivor says what it would keep');
is($db2->sql('SELECT voters FROM paxos.status'), 3, 'and changes nothing');
$manual->run("root\npaxosctl recover --accept-loss\n");
is_member($db2, 'alone');
$db3->start;
$manual->run($_) for 'paxosctl leave', "paxosctl invite\n", 'paxosctl join --address';
is_member($db3, 'an old member in the new cluster');

# ---- all servers are lost ----
$db2->kill9;
$manual->erase($_) for $db1, $db3;
$manual->run($_) for 'paxosctl init', 'psql -X -f roles.sql';
$manual->run("paxosctl invite\n", on => 'db1');
$manual->run('paxosctl join --address');
for my $n ($db1, $db3) { is_member($n, "db$n->{number} of the restored cluster") }
is(in_others($_), $others, "db$_->{number} has all databases, with their properties") for $db1, $db3;
my $highest = $db1->sql('SELECT max(id) FROM shop.orders');
cmp_ok($_->sql('INSERT INTO shop.orders DEFAULT VALUES RETURNING id'), '>', $highest++, 'the sequence continues after the rows') for $db1, $db3;
is($db3->sql(q{SELECT count(*) FROM paxos.replicated_role WHERE rolname = 'web'}), 1, 'the restored role is replicated');

# ---- the same dump in plain PostgreSQL ----
$manual->erase($db4);
$manual->run('plain.list');
is($db4->sql($contents =~ s/SELECT paxos_kv_get.*;//r), $expected =~ s/"blue"\n//r, 'a plain server has the data');
is(in_others($db4), $others, '... of all databases');
is($db4->sql(q{SELECT count(*) FROM pg_am WHERE amname = 'paxos'}), 0, 'without the extension');

$manual->take($_) for 'cron.d', '--type=time', '--force restore';    # 1343_pgbackrest.pl carries them out
$manual->take($_) for 'export PGBACKREST', 'db2 restore', "postgres\npaxosctl recover";    # and 2081_containers.pl these
$manual->all_were_run;
done_testing;
