# SET ACCESS METHOD reads each value back before it sends it.  The owner of its type can have changed the type by then,
# and must not get a function executed in that way (src/features/convert/become.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
my %app = (user => 'app');
$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$node->sql(<<'SQL', %app);
CREATE FUNCTION loud(int) RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'runs as %', current_user; RETURN true; END$$;
CREATE DOMAIN checked AS int CHECK (loud(VALUE));
CREATE TYPE pair AS (a int);
CREATE DOMAIN below AS int;
CREATE DOMAIN above AS int CHECK (VALUE::below > 0);
SQL

my ($reader, $locker) = map { $node->session(%app) } 1, 2;
my $waiters = q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass AND NOT granted};
for ([ 'pair', '(1)', 'ALTER TYPE pair ADD ATTRIBUTE b checked' ], [ 'above[]', '{1}', 'ALTER DOMAIN below ADD CHECK (loud(VALUE)) NOT VALID' ])
{
	my ($type, $value, $change) = @$_;
	$node->sql("SET paxos.ddl = tables; CREATE TABLE t (id int PRIMARY KEY, a $type) USING heap; RESET paxos.ddl; INSERT INTO t VALUES (1, '$value')", %app);

	# The second lock is granted when the conversion has checked the table, and commits.
	$reader->query('BEGIN; TABLE t');
	my $conversion = $node->start_sql('ALTER TABLE t SET ACCESS METHOD paxos');
	$node->poll_sql($waiters, 1);
	$locker->ask('BEGIN; LOCK t');
	$node->poll_sql($waiters, 2);
	$reader->end;
	$locker->answer;
	$node->sql($change, %app);
	$locker->end;

	my $result = $node->finish_sql($conversion);
	unlike($result->{err}, qr/runs as/, $change);
	is($result->{sqlstate}, '42501', '... makes the conversion fail');
	$node->poll_sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, 'heap');
	$node->sql('DROP TABLE t');
}
done_testing;
