# A module beside paxos_ext that looks at statements, as an audit does, preloaded before it or
# behind it: statements about consensus tables are carried out as without it, and each of them is
# seen once, also those that go through the log untried.
#
# Fails without each of these:
#	an attempt that has failed leaves nothing of what others know of it (run of ddl/origin/retry.c) ("begun anew")
use strict;
use warnings;
use File::Basename qw(dirname);
use PaxosCluster;
use Test::More;

my $onlooker = dirname($PaxosCluster::LOAD) . '/onlooker.so';
my $c = PaxosCluster->new(nodes => 2, conf => "shared_preload_libraries = '$onlooker, paxos_ext'\n");
$c->await_leader;
my ($n1, $n2) = $c->nodes;
$n2->conf("shared_preload_libraries = 'paxos_ext, $onlooker'");
$n2->restart;
$c->await_followers;

for my $n ($n1, $n2)
{
	$c->await_equal;
	my $order = $n->sql('SHOW shared_preload_libraries');
	$order =~ s{\S*/}{};
	my @statements = (
		'CREATE TABLE a (id serial PRIMARY KEY, x text) USING paxos',
		'CREATE TABLE b (id int PRIMARY KEY, a int REFERENCES a) USING paxos',
		'ALTER TABLE a ADD COLUMN y int',
		'ALTER TABLE b ADD COLUMN z int REFERENCES a, ALTER a SET NOT NULL',
		'ALTER TABLE b DROP CONSTRAINT b_a_fkey',
		'ALTER TABLE a RENAME x TO w',
		'ALTER TABLE a OWNER TO CURRENT_USER',
		'ALTER SEQUENCE a_id_seq RESTART WITH 100',
		'CREATE INDEX CONCURRENTLY a_w ON a (w)',
		'DROP INDEX a_w',
		'CREATE VIEW v AS SELECT * FROM a',
		'DROP VIEW v',
		'CREATE POLICY p ON a USING (true)',
		'DROP POLICY p ON a',
		'CREATE TRIGGER t BEFORE INSERT ON a FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()',
		'ALTER TABLE a DISABLE TRIGGER t',
		'DROP TRIGGER t ON a',
		'GRANT SELECT ON a TO PUBLIC',
		q{COMMENT ON TABLE a IS 'a'},
		'CREATE TABLE d USING paxos AS SELECT * FROM a',
		"CREATE TABLE l$n->{number} (id int PRIMARY KEY)",
		"ALTER TABLE l$n->{number} SET ACCESS METHOD paxos",
		"ALTER TABLE l$n->{number} SET ACCESS METHOD heap",
		'TRUNCATE a CASCADE',
		'DROP TABLE a, b, d CASCADE',
		"DROP TABLE l$n->{number}",
		q{SET paxos.ddl = 'all'},
		'CREATE SCHEMA s',
		q{CREATE TYPE s.t AS ENUM ('a')},
		q{ALTER TYPE s.t ADD VALUE 'b'},
		'DROP TYPE s.t',
		'DROP SCHEMA s');
	my $session = $n->session;
	my $from = length PaxosCluster::Node::slurp($n->logfile);
	unlike($session->query("$_;"), qr/ERROR/, "$order: $_") for @statements;
	$session->close;

	$n->sql('CREATE DOMAIN taken AS int');
	$n->fails('CREATE TABLE taken (id int PRIMARY KEY) USING paxos', '42710', qr/type "taken" already exists/, "$order: a statement that is begun anew");

	my @seen = substr(PaxosCluster::Node::slurp($n->logfile), $from) =~ /onlooker: [A-Z ]+: ([^\n;]*)/g;
	my %wanted = map { $_ => 1 } @statements;
	is(join("\n", grep { $wanted{$_} } @seen), join("\n", @statements), "$order: each is seen, once, in their order");
}
ok($n1->try(q{COPY no_table FROM '/dev/null'})->{ok}, 'a COPY into a name that is no table reaches the next hook');
$n1->fails(q{COPY nothing FROM '/dev/null'}, '42P01', qr/does not exist/, 'and in the end PostgreSQL');
$c->await_equal;
done_testing();
