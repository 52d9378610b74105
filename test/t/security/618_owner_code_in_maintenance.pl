# A table owner's code cannot block the node from within a superuser's maintenance command (src/session/owner_code.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosLocks;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "autovacuum = off\n");
my ($n) = $c->nodes;
$n->sql('CREATE ROLE app LOGIN; CREATE SCHEMA app AUTHORIZATION app');
$n->sql(<<'END', user => 'app');
CREATE TABLE app.mode AS SELECT text '' AS mode;
CREATE FUNCTION app.slow(int) RETURNS bool LANGUAGE sql AS 'SELECT pg_sleep(15) IS NULL';
CREATE DOMAIN app.slow AS int CHECK (app.slow(VALUE));
CREATE TABLE app.ones AS SELECT 1 AS a FROM generate_series(1, 10);
ANALYZE app.ones;
CREATE OPERATOR app.### (leftarg = int, rightarg = int, function = pg_try_advisory_lock, restrict = eqsel);
CREATE FUNCTION app.work() RETURNS int LANGUAGE plpgsql SET paxos.advisory_locks = local AS $$
BEGIN
	IF (TABLE app.mode) = 'fill' THEN
		BEGIN
			-- The planner calls the operator's function for its estimate, and no hook sees that.
			FOR k IN 1 .. 1000000 LOOP
				BEGIN
					EXECUTE format('SELECT FROM app.ones, pg_authid WHERE a OPERATOR(app.###) %s', k);
				EXCEPTION WHEN insufficient_privilege THEN
					NULL;
				END;
			END LOOP;
		EXCEPTION WHEN out_of_memory THEN
			NULL;
		END;
	ELSIF (TABLE app.mode) = 'keep' THEN
		PERFORM pg_advisory_lock(3);
	ELSIF (TABLE app.mode) = 'lock' THEN
		CREATE RULE r AS ON INSERT TO paxos.log_entry DO SELECT '{1}'::app.slow[];
	END IF;
	RETURN 1;
END $$;
CREATE FUNCTION app.f(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN app.work(); END';
CREATE TABLE app.t AS SELECT 1 AS i;
CREATE INDEX ON app.t (app.f(i));
CREATE MATERIALIZED VIEW app.v AS SELECT app.work();
CREATE FUNCTION app.diff(int, int) RETURNS float8 IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
CREATE TYPE app.span AS RANGE (subtype = int, subtype_diff = app.diff);
CREATE TABLE app.spans AS SELECT app.span(1, 2);
CREATE OR REPLACE FUNCTION app.diff(int, int) RETURNS float8 LANGUAGE plpgsql
	AS $$BEGIN CREATE RULE r AS ON INSERT TO paxos.log_entry DO NOTHING; END$$
END
my $writer = $n->session;

# The statement runs while the node has something to write.
sub with_writes
{
	my ($sql, $field) = @_;
	my $running = $n->start_sql($sql);
	$writer->query(q{SELECT paxos_kv_put('k', '1')}) while $n->running_sql($running);
	return $n->finish_sql($running)->{ $field // 'sqlstate' };
}

$n->sql(q{UPDATE app.mode SET mode = 'lock'});
is(with_writes($_), '57014', "$_ is canceled if it locks the log") for 'ANALYZE app.t', 'REINDEX TABLE app.t', 'REFRESH MATERIALIZED VIEW app.v';

# No hook sees the call of this function.  It waits for its lock behind a weak one.
my $reader = $n->session(user => 'app');
$reader->query('BEGIN; PREPARE p AS SELECT FROM paxos.log_entry');
is(with_writes(q{SET lock_timeout = '15s'; ANALYZE app.spans}), '57014', 'also in the function of a range type');
$reader->end;

$n->sql(q{UPDATE app.mode SET mode = 'fill'});
like(with_writes(qq{\\set ON_ERROR_STOP off\nANALYZE app.t;\nSELECT pg_sleep(15)}, 'err'), qr/57P01/, 'its session is terminated if it leaves the lock table full');
$n->sql(q{UPDATE app.mode SET mode = ''});
for my $maintenance ('ANALYZE app.t', 'SELECT pg_advisory_lock(4); ANALYZE app.t', 'BEGIN; ANALYZE app.t; SELECT pg_advisory_xact_lock(2); COMMIT')
{
	is(with_writes("SET paxos.advisory_locks = local;\n$maintenance;\nBEGIN; LOCK paxos.log_entry; SELECT pg_sleep(1); COMMIT"),
		'00000', "the next transaction is a superuser's again: $maintenance");
}

$n->sql(q{UPDATE app.mode SET mode = 'keep'});
is(with_writes("SET paxos.advisory_locks = local;\nBEGIN; SELECT pg_advisory_xact_lock(2); ANALYZE app.t; COMMIT;\nBEGIN; LOCK paxos.log_entry; SELECT pg_sleep(15); COMMIT"),
	'57014', "but not if the owner's lock has replaced the superuser's");

# A function that only runs a query.  Its session then blocks the node in the same transaction.
$n->sql(q{CREATE OR REPLACE FUNCTION app.diff(int, int) RETURNS float8 LANGUAGE sql AS 'SELECT float8 ''1'' FROM app.t'}, user => 'app');
is(with_writes('BEGIN; ANALYZE app.spans; LOCK paxos.log_entry; SELECT pg_sleep(15); COMMIT'), '57014', 'a query counts as code');

# A parallel worker summarizes the second index while its leader is busy with the first.  It cannot catch an error, so
# a session of the same role takes the last locks.
$n->sql(<<'END', user => 'app');
CREATE TABLE app.wide (s text) WITH (fillfactor = 10);
CREATE FUNCTION app.g(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1; END';
INSERT INTO app.wide SELECT repeat(md5(i::text), 15) FROM generate_series(1, 1000) i;
CREATE INDEX ON app.wide USING brin (s) WITH (pages_per_range = 1);
CREATE INDEX ON app.wide USING brin (app.g(s)) WITH (pages_per_range = 1);
INSERT INTO app.wide SELECT repeat(md5(i::text), 15) FROM generate_series(1, 10000) i
END
my $most = room_for_locks($n) - 200;
$n->sql(<<"END", user => 'app');
CREATE OR REPLACE FUNCTION app.g(text) RETURNS text IMMUTABLE LANGUAGE plpgsql SET paxos.advisory_locks = local
	AS 'BEGIN FOR k IN 1 .. $most LOOP PERFORM pg_advisory_xact_lock(9, k); END LOOP; PERFORM pg_sleep(20); RAISE ''spared''; END'
END
my $vacuum = $n->start_sql('VACUUM app.wide');
$n->poll_sql(q{SELECT bool_or(wait_event = 'PgSleep') AND bool_and(coalesce(wait_event IN ('PgSleep', 'ParallelFinish'), false))
	FROM pg_stat_activity WHERE query LIKE 'VACUUM app.wide%'});
$reader->query(<<'END');
SET paxos.advisory_locks = local;
DO 'BEGIN PERFORM count(pg_advisory_lock(i)) FROM generate_series(1, 1000000) i; EXCEPTION WHEN out_of_memory THEN NULL; END'
END
is($n->finish_sql($vacuum)->{sqlstate}, '57P01', "the locks of a parallel worker count as the owner's, too");

done_testing();
