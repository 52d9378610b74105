# A server with three large databases is replaced, under a writer in each, while roles are created and dropped.
# PAXOS_DATABASE_MB is the size of each database.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $MEGABYTES = $ENV{PAXOS_DATABASE_MB} // 200;
my $c = whole_cluster(room => 3);
my ($n1, $n2, $n3) = $c->nodes;
my @names = qw(a b c);

# Ten rows are a megabyte, which does not compress.
$n1->sql(q{SELECT paxos_transfer_leadership('node1'); CREATE ROLE app LOGIN});
for my $name (@names)
{
	my @as_app = (database => $name, user => 'app');
	$n1->sql("CREATE DATABASE $name OWNER app");
	$n1->sql(q{CREATE TABLE big (id serial PRIMARY KEY, v bytea); ALTER TABLE big ALTER v SET STORAGE EXTERNAL;
		CREATE TABLE t (id serial PRIMARY KEY); CREATE TABLE stop (id int PRIMARY KEY)}, @as_app);
	for (my $left = $MEGABYTES; $left > 0; $left -= 20)
	{
		$n1->sql("INSERT INTO big (v) SELECT noise || int4send(g) FROM generate_series(1, 10 * least($left, 20)) g,"
			  . ' (SELECT string_agg(sha256(float8send(random())), NULL) FROM generate_series(1, 3277)) n (noise)', @as_app);
	}
	cmp_ok($n2->sql('SELECT sum(length(v)) FROM big', @as_app), '>=', $MEGABYTES << 20, "$name has $MEGABYTES MB");
}

my @writers = map {
	$n1->start_sql(q{DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM stop) LOOP INSERT INTO t DEFAULT VALUES; COMMIT; RAISE INFO 'done'; PERFORM pg_sleep(0.05); END LOOP; END $$},
		database => $_, user => 'app')
} @names;

# Each role has a privilege in one of the databases for a while.
my $rounds = 0;
sub change_roles
{
	my $role = 'passing' . ++$rounds;
	my @in = (database => $names[ $rounds % 3 ]);
	$n2->sql("CREATE ROLE $role LOGIN");
	$n2->sql("GRANT SELECT ON big TO $role; REVOKE ALL ON big FROM $role", @in);
	$n2->sql("DROP ROLE $role");
}

$n3->kill9;
change_roles();
$n1->sql(q{SELECT paxos_remove_member('node3')});
my $n4 = $c->add_server;
$n4->conf('paxos.max_databases = 3');
$n4->start;
$n4->create_extension;
my $adding = $n1->start_sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'node4')");
my $has_joined = sub {
	return $n4->try(q{SET paxos.read_consistency = local; SELECT count(*) FROM paxos.databases WHERE usable AND voter AND voters = 3}, name => 'paxosctl')->{out} =~ /^4$/;
};
my $deadline = PaxosCluster::now() + 600;
do { change_roles() } until $has_joined->() || PaxosCluster::now() > $deadline;
ok($has_joined->() && $n1->finish_sql($adding)->{ok}, 'the new server votes in all databases, while roles keep changing');
note "after $rounds roles";
change_roles();

$n2->sql('INSERT INTO stop VALUES (1)', database => $_) for @names;
my @results = map { $n1->finish_sql($_) } @writers;
is(join(' ', map { $_->{sqlstate} } @results), '00000 00000 00000', 'no writer has had an error');
for my $i (0 .. $#names)
{
	my $query = q{SELECT (SELECT count(*) FROM t), count(*), sum(hashtext(id || md5(v))), (SELECT coalesce(relacl, acldefault('r', relowner)) FROM pg_class WHERE relname = 'big') FROM big};
	my ($wanted, $got) = map { $_->sql($query, database => $names[$i]) } $n1, $n4;
	is($got, $wanted, "it has the rows and privileges of $names[$i]");
	is($got =~ s/\|.*//r, scalar(() = $results[$i]{err} =~ /INFO: .*done/g), '... with each acknowledged write');
}
$n4->poll_sql(q{SELECT count(*) FROM pg_roles WHERE rolname LIKE 'passing%'}, 0);
is(scalar(() = $n4->log_since(0) =~ /loaded a snapshot/g), 4, 'each database was copied once');

done_testing;
