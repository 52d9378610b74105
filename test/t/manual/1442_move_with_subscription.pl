# "With logical replication" of moving-in.md, while pgbench and a shop write to the old server.
#
# The old server has this major version, unless OLD_BINDIR names the programs of an older one.
use strict;
use warnings;
use FindBin;
use PaxosCtl;
use PaxosManual;
use Test::More;

my ($subscribe, $copying, $switch) =
  map { $_->{text} } PaxosManual::sections("$FindBin::RealBin/../../../docs/moving-in.md", 'With logical replication');

# Without initdb's options of newer versions.
sub old_server
{
	my $server = PaxosCluster->new(nodes => 1, extension => 0, database => 'app', conf => "wal_level = logical\nshared_preload_libraries = ''")->node(1);
	return $server if !$ENV{OLD_BINDIR};
	my $datadir = $server->datadir;
	my $conf = slurp("$datadir/postgresql.conf") =~ s/\A.*^(?=listen_addresses)//msr;
	$server->stop;
	rename $datadir, "$datadir.new" or die "$datadir: $!\n";
	$server->run_build($ENV{OLD_BINDIR});
	$server->run('initdb', qw(initdb -N -A trust -U postgres --encoding=UTF8 --locale=C -D), $datadir);
	$server->conf($conf);
	$server->start;
	return $server;
}

my $old = old_server();
$old->sql('CREATE DATABASE app', database => 'postgres');
my $c = PaxosCluster->new(nodes => 3, database => 'app', conf => 'wal_retrieve_retry_interval = 200ms');
my $db1 = $c->await_followers;
$db1->sql('SELECT paxos_replicate_database()');
note 'from PostgreSQL ' . $old->sql('SHOW server_version');

sub start_shell
{
	my ($text) = @_;
	return start_program($db1, [ 'sh', '-ec', $text ], env => { PGHOST => '127.0.0.1', PGPORT => $db1->{port}, OLD => $old->conninfo });
}

sub shell
{
	my ($text, $name) = @_;
	my $r = finish_program(start_shell($text));
	return is($r->{code}, 0, $name) || BAIL_OUT("$r->{out}\n$r->{err}");
}

shell('pgbench -i -q --foreign-keys "$OLD"', 'the old server has data');
$old->sql(<<'END');
CREATE ROLE shop LOGIN;
ALTER DATABASE app OWNER TO shop;
ALTER DATABASE app SET search_path = shop, public;
ALTER ROLE shop IN DATABASE app SET timezone = 'Asia/Tokyo';
CREATE SCHEMA shop AUTHORIZATION shop;
SET ROLE shop;
CREATE TABLE shop."Orders" (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, client int, placed timestamptz DEFAULT now());
CREATE SEQUENCE shop.ticket START 500;
CREATE SEQUENCE shop."It's";
SELECT setval('shop."It''s"', 9000, false);
CREATE TABLE shop.audit (ticket bigint DEFAULT nextval('shop.ticket'), id bigint);
CREATE FUNCTION shop.audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO shop.audit (id) VALUES (NEW.id); RETURN NULL; END';
CREATE TRIGGER audit AFTER INSERT ON shop."Orders" FOR EACH ROW EXECUTE FUNCTION shop.audit();
END
my $pgbench = start_shell('exec pgbench -n -c 2 -R 30 -T 3600 "$OLD"');
my $shop = $old->{cluster}->start_load(statement => 'INSERT INTO shop."Orders" (client) SELECT $1::int + $2::int FROM pg_sleep(0.05) RETURNING true');
$old->poll_sql('SELECT count(*) > 10 FROM pgbench_history');

shell($subscribe, 'the schema is copied, and the subscription is created');
$db1->poll_sql($copying, 0);
unlike($db1->log_since(0), qr/out of background worker slots/, 'the default number of workers is enough');
my $history = $old->sql('SELECT count(*) FROM pgbench_history');
$db1->poll_sql("SELECT count(*) > $history + 20 FROM pgbench_history");
$db1->kill9;
$db1->start;
$c->await_followers;
$history = $old->sql('SELECT count(*) FROM pgbench_history');
$db1->poll_sql("SELECT count(*) > $history + 20 FROM pgbench_history");

my $stopped = PaxosCluster::now();
kill 'TERM', $pgbench->{pid};
finish_program($pgbench);
$old->{cluster}->finish_load($shop);
$old->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'}, 1);
shell($switch, 'the switchover');
note sprintf 'the application was stopped for %.1f s', PaxosCluster::now() - $stopped;

for my $table ((map { "pgbench_$_" } qw(accounts branches tellers history)), 'shop."Orders"', 'shop.audit')
{
	my $rows = "SET timezone = 'GMT'; SELECT count(*), sum(hashtext(t::text)) FROM $table t";
	is_deeply([ map { $_->sql($rows) } $c->nodes ], [ ($old->sql($rows)) x 3 ], "all nodes have the rows of $table");
}
my $ORDER = 'INSERT INTO shop."Orders" DEFAULT VALUES; SELECT max(id), max(ticket) FROM shop.audit';
my ($other) = grep { $_ != $db1 } $c->nodes;
is($other->sql($ORDER, user => 'shop'), $old->sql($ORDER, user => 'shop'), 'the application goes on with the same numbers');
my $MIGRATE = q{CREATE TABLE public.new (); CREATE SCHEMA more; SELECT nextval('"It''s"'), current_setting('timezone'), count(*) FROM "Orders"};
is($other->sql($MIGRATE, user => 'shop'), $old->sql($MIGRATE, user => 'shop'), '... as the owner of the database, and with its settings');
is($old->sql('SELECT count(*) FROM pg_replication_slots'), 0, 'no slot is left');
done_testing();
