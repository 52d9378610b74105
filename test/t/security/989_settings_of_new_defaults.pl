# The default of a new column is computed for the existing rows with the session's settings.  What its functions set does
# not reach the text that other nodes get (src/features/ddl/origin/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql(<<'END', %app);
CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1);
CREATE TYPE mood AS ENUM ('a');
CREATE FUNCTION counted() RETURNS bigint STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM t); END';
CREATE FUNCTION sets(name text, value text) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN PERFORM set_config(name, value, false); RETURN 1; END';
CREATE FUNCTION folds() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN public.sets('DateStyle', 'SQL, DMY'); END$$
END

my $number = 0;
for my $form ('%s', 'BEGIN; %s; COMMIT')
{
	for (
		[ 'the time zone', q{ADD %c timestamp DEFAULT to_timestamp(0 * extract(epoch FROM now()))}, '1970-01-01 09:00:00' ],
		[ 'the search path', 'ADD %c name DEFAULT current_schema', 'public' ],
		[ 'a name in a function', 'ADD %c bigint DEFAULT counted()', '1' ],
		[ 'a function that sets DateStyle', q{ADD %c_ int DEFAULT sets('DateStyle', 'SQL, DMY'), ADD %c date DEFAULT '2020-03-04'}, '2020-03-04' ],
		[ 'one that is simplified', q{ADD %c_ int DEFAULT folds(), ADD %c date DEFAULT '2020-03-04'}, '2020-03-04' ],
		[ 'one that sets the search path', q{ADD %c_ int DEFAULT public.sets('search_path', 'public, pg_temp'), ADD %c public.mood DEFAULT 'a'}, 'a' ])
	{
		my ($name, $clauses, $expected) = @$_;
		my $column = 'c' . ++$number;
		my $session = $n1->session(%app);
		$session->query(q{SET TimeZone = 'Asia/Tokyo'; CREATE TYPE pg_temp.mood AS ENUM ('a')});
		my $error = $session->query(sprintf $form, 'ALTER TABLE t ' . $clauses =~ s/%c/$column/gr);
		is($error . $n2->try("SET statement_timeout = '20s'; SELECT $column FROM t")->{out}, $expected, sprintf $form, $name);
		$session->close;
	}
}

$n1->sql('CREATE ROLE member LOGIN IN ROLE app; CREATE TABLE parent (id int PRIMARY KEY); GRANT REFERENCES ON parent TO app');
is($n1->try('ALTER TABLE t ADD p int REFERENCES parent', user => 'member')->{err}, '', 'a member of the owner can add a column with a foreign key');

done_testing();
