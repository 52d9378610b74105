# The password and settings of the bootstrap superuser are replicated, unless the nodes need that password (src/features/roles/bootstrap.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $password = q{SELECT rolpassword FROM pg_authid WHERE oid = 10};
my $all = q{SET paxos.read_consistency = local;
	SELECT rolpassword, rolvaliduntil, shobj_description(10, 'pg_authid'),
	ARRAY(SELECT setconfig::text FROM pg_db_role_setting WHERE setrole = 10 ORDER BY setdatabase) FROM pg_authid WHERE oid = 10};

sub own_password { my ($n, $word) = @_; return $n->sql("SET paxos.ddl = tables; ALTER ROLE postgres PASSWORD '$word'; $password") }
sub add { my ($member, $conninfo) = @_; return $member->try("SELECT paxos_add_member('$conninfo', voter => false)") }

sub new_server
{
	my ($cluster) = @_;
	my $n = $cluster->add_server;
	$n->start;
	$n->create_extension;
	own_password($n, 'own');
	return $n;
}

sub ask_for_password
{
	my ($n) = @_;
	my $file = $n->datadir . '/pg_hba.conf';
	my $rules = PaxosCluster::Node::slurp($file);
	open my $f, '>', $file or die $!;
	print $f "host all postgres 127.0.0.1/32 scram-sha-256\n$rules";
	close $f;
	$n->restart;
	return;
}

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my @own = map { own_password($_, 'own') } $n1, $n2, $n3;
$n1->sql(q{ALTER ROLE postgres SET app.early = 'x'});
$n1->sql('SELECT paxos_replicate_database()');
is($n2->sql_after_barrier('SELECT rolconfig FROM pg_roles WHERE oid = 10'), '{app.early=x}', 'the call replicates the settings');
$c->misses_the_log($n3, sub { $n1->sql(q{ALTER ROLE postgres RESET app.early; ALTER ROLE postgres SET work_mem = '7MB'}) });
is($n3->sql('SELECT rolconfig FROM pg_roles WHERE oid = 10'), '{work_mem=7MB}', 'a snapshot brings them');
is_deeply([ map { $_->sql($password) } $n1, $n2, $n3 ], \@own, 'neither replaces a password that no statement has replicated');

for my $sql (q{ALTER ROLE postgres PASSWORD 'one' VALID UNTIL '2100-01-01'}, q{ALTER ROLE CURRENT_USER IN DATABASE postgres SET jit = off},
	q{COMMENT ON ROLE postgres IS 'root'}, q{ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'dump'})
{
	is($n2->try($sql)->{err}, '', "no message for $sql");
	is($n1->sql("SELECT FROM paxos_barrier(); $all"), $n2->sql($all), '... and another node has the result');
}
$n1->sql(q{ALTER ROLE postgres PASSWORD 'two'}, database => 'template1');
is($n2->sql_after_barrier($password), $n1->sql($password), 'from another database, too');
$n1->fails("ALTER ROLE postgres $_", '0A000', qr/HINT: .*paxos.ddl = tables/, "$_ is refused") for 'NOLOGIN', 'CONNECTION LIMIT 5';
$n1->fails('CREATE ROLE boss SUPERUSER; SET SESSION AUTHORIZATION boss; ALTER ROLE postgres RENAME TO root', '0A000', qr/bootstrap superuser/, 'so is a new name');

$c->misses_the_log($n3, sub { $n1->sql(q{ALTER ROLE postgres PASSWORD 'three'}) });
is($n3->sql($all), $n1->sql($all), 'a snapshot brings a replicated password');

my $n4 = new_server($c);
like(add($n1, $n4->member_conninfo)->{err}, qr/WARNING: .*gets the cluster's password/, 'a join announces it');
$n4->poll_sql($all, $n1->sql($all));

# ---- nodes that log in as that role ----

$ENV{PGPASSWORD} = 'own';
my $n5 = new_server($c);
ask_for_password($n5);
my $passfile = "$n5->{dir}/passwords";
open my $f, '>', $passfile or die $!;
print $f "*:*:*:postgres:own\n";
close $f;
chmod 0600, $passfile;
like(add($n1, $n5->member_conninfo =~ s/user=node/user=postgres passfile=$passfile/r)->{err}, qr/55000.*password of the bootstrap superuser/,
	'a server cannot join with the password that it would lose');

delete $ENV{PGPASSWORD};
my $d = PaxosCluster->new(nodes => 1, form => 0);
my ($n) = $d->nodes;
own_password($n, 'own');
$n->sql(q{SELECT paxos_create_cluster(ARRAY['} . ($n->member_conninfo =~ s/user=node/user=postgres/r) . q{'])});
$n->sql('SELECT paxos_replicate_database()');
is($n->try(q{ALTER ROLE postgres PASSWORD 'own'})->{err}, '', 'nodes that need no password are no obstacle');
my $before = $n->sql($password);
$ENV{PGPASSWORD} = 'own';    # the server inherits it, too
ask_for_password($n);
$d->await_leader;
$n->fails("ALTER ROLE postgres $_", '55000', qr/logs in with.*HINT: .*paxos.ddl = tables/s, "those that do keep it from $_")
  for q{PASSWORD 'other'}, q{VALID UNTIL '2001-01-01'};
is($n->try("ALTER ROLE postgres PASSWORD '$before'; ALTER ROLE postgres SET jit = off")->{err}, '', 'its dump and its settings still work');
done_testing;
