# DDL whose objects are not all in one schema, or of one owner (src/features/ddl/origin/cascade.c, src/features/extensions/create.c, src/features/ddl/origin/alter_clauses.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE SCHEMA other');

$n1->sql(<<'SQL', user => 'app');
CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN $1;
CREATE TABLE p (id int PRIMARY KEY CHECK (f(id) > 0)) PARTITION BY RANGE (id);
SQL
$n1->sql('CREATE TABLE p1 PARTITION OF p DEFAULT');
is($n1->try('DROP FUNCTION f CASCADE')->{sqlstate}, '00000', "a superuser's CASCADE reaches a tree of tables with several owners");
is($c->same_everywhere(q{SELECT count(*) FROM pg_constraint WHERE conname = 'p_id_check'}, 'on all nodes'), 0, '... and drops the constraint');

$n1->sql('CREATE TABLE t (id int PRIMARY KEY)');
$n1->fails('ALTER TABLE t ALTER id ADD GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME other.s)',
	'42P01', qr/"other.t" does not exist/, 'the schema in SEQUENCE NAME is not ignored');

$n1->sql(q{SET paxos.ddl = 'tables'; CREATE EXTENSION cube; CREATE EXTENSION earthdistance SCHEMA other});
$n1->sql('CREATE EXTENSION IF NOT EXISTS earthdistance');
is($n2->sql(q{SELECT extname, extnamespace::regnamespace FROM pg_extension WHERE extname IN ('cube', 'earthdistance') ORDER BY 1}),
	"cube|public\nearthdistance|other", 'a repeated CREATE EXTENSION uses the schemas that the extension and its prerequisites have');
done_testing;
