# What an ordinary role changes on one node does not make a DROP have another result there, nor reach an extension
# (src/features/ddl/apply/object.c, src/features/ddl/apply/statement.c, src/entry/hooks/dependents.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(keep_extensions_local create_local_extension);
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $LOCAL = 'SET paxos.ddl = tables;';
$n1->sql($_) for 'SELECT paxos_replicate_database()',
  'CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app';
keep_extensions_local($c);
create_local_extension([ $c->alive ], 'hstore', %app);
$n1->sql($_, %app) for 'CREATE TABLE own (id int PRIMARY KEY)', 'CREATE SEQUENCE numbers';
$n1->sql('CREATE TABLE other (id int PRIMARY KEY, h hstore)');
$c->await_equal;
my $COLUMN = q{SELECT count(*) FROM pg_attribute WHERE attrelid = 'other'::regclass AND attname = 'h'};

sub member_of { my ($type) = @_; return "CREATE FUNCTION pg_temp.f($type) RETURNS int LANGUAGE sql AS 'SELECT 1'; SET paxos.ddl = tables; ALTER EXTENSION hstore ADD FUNCTION pg_temp.f($type); RESET paxos.ddl" }
$n2->fails('BEGIN; CREATE TEMP TABLE brief () ON COMMIT DROP; ' . member_of('brief') . '; COMMIT',
	'0A000', qr/cannot drop extension/, 'ON COMMIT DROP does not cascade to an extension', %app);

my $session = $n2->session(%app);
unlike($session->query(member_of('own')), qr/ERROR/, 'a member depends on a consensus table');
$n1->sql('DROP TABLE own', %app);
is($n2->sql_after_barrier($COLUMN), 1, 'dropping that leaves the extension alone');
$n1->sql('CREATE SCHEMA whole; CREATE TABLE whole.t (id int PRIMARY KEY); GRANT USAGE ON SCHEMA whole TO app');
unlike($session->query(member_of('whole.t')), qr/ERROR/, "a member depends on another role's table");
$n1->sql('DROP SCHEMA whole CASCADE');
is($n2->sql_after_barrier(q{SELECT to_regnamespace('whole')}), '', 'that does not keep its schema on one node');
$n2->fails('ALTER EXTENSION hstore ADD SEQUENCE numbers', '0A000', qr/ALTER EXTENSION ADD/, 'a replicated sequence cannot be added', %app);

my $ADD_LATE = "$LOCAL CREATE FUNCTION late() RETURNS int RETURN 1; BEGIN; ALTER EXTENSION hstore ADD FUNCTION late()";
$session->query($ADD_LATE);
$n1->sql('CREATE FUNCTION late() RETURNS int RETURN 1', %app);
$c->await_equal;
$session->query('COMMIT');
$n1->sql('DROP FUNCTION late', %app);
is($n2->sql_after_barrier(q{SELECT to_regproc('late')}), '', 'a member that was added concurrently is dropped everywhere');

$session->query($ADD_LATE);
$n1->sql('CREATE FUNCTION late() RETURNS int RETURN 1', %app);
$c->await_equal;
$session->query('COMMIT');
like($session->query('CREATE EXTENSION tcn SCHEMA ' . $session->query('SELECT pg_my_temp_schema()::regnamespace')), qr/42939.*in a temporary schema/, 'no extension is temporary');
$session->close;
$c->misses_the_log($n2, sub { $c->await_leader; $n1->sql('DROP FUNCTION late', %app) });
is($n2->sql_after_barrier(q{SELECT to_regproc('late')}), '', 'a snapshot drops such a member, too');

$n1->sql(q{CREATE TYPE mood AS ENUM ('glad'); CREATE TABLE moods (m mood PRIMARY KEY)}, %app);
$n2->sql_after_barrier('SELECT 1');
$n2->sql("$LOCAL CREATE CAST (mood AS text) WITH INOUT AS IMPLICIT", %app);
is($n2->try('CREATE TABLE refers (m mood PRIMARY KEY REFERENCES moods)', %app)->{err}, '', 'a local cast does not stop its node at a foreign key');

done_testing;
