# A sweeper runs triggers with the search path of their table's owner, but finds no object that another role has put there (leases/owner_path.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('SELECT paxos_replicate_database()');
$n->sql(<<'END');
CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE mallory LOGIN;
GRANT CREATE ON SCHEMA public TO PUBLIC;
GRANT REFERENCES ON paxos.session TO alice;
CREATE SCHEMA AUTHORIZATION alice;
CREATE SCHEMA app AUTHORIZATION bob;
ALTER ROLE bob SET search_path = app, public;
CREATE TABLE seen (id serial PRIMARY KEY, what text);
GRANT ALL ON seen, seen_id_seq TO PUBLIC;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	INSERT INTO seen (what) VALUES (lower(current_user::varchar) || ': ' || array_to_string(current_schemas(false), ' '));
	RETURN NULL;
END$$;
END
$n->sql(<<'END', user => 'alice');
CREATE TABLE worker (session bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE);
CREATE TRIGGER note AFTER DELETE ON worker FOR EACH ROW EXECUTE FUNCTION note();
GRANT USAGE ON SCHEMA alice TO bob;
GRANT REFERENCES ON worker TO bob;
END
$n->sql(<<'END', user => 'bob');
CREATE TABLE job (worker bigint PRIMARY KEY REFERENCES alice.worker ON DELETE CASCADE);
CREATE TRIGGER note AFTER DELETE ON job FOR EACH ROW EXECUTE FUNCTION note();
END

my $end_lease = <<'END';
DELETE FROM seen;
SELECT paxos_session_open('1h', session => 1);
INSERT INTO alice.worker VALUES (1);
INSERT INTO app.job VALUES (1);
SELECT paxos_session_close(1);
END
my $seen = 'SELECT what FROM seen ORDER BY 1';
my $both = "alice: pg_catalog alice public\nbob: pg_catalog app public";
$n->sql($end_lease);
$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
is($n->sql($seen), $both, 'each owner of a cascade has its own path');

# It is a better match than PostgreSQL's function.
$n->sql(q{CREATE FUNCTION lower(varchar) RETURNS text LANGUAGE sql RETURN 'mallory'}, user => 'mallory');
$n->sql($end_lease);
my $alarm = "SELECT string_agg(detail, '') FROM paxos.alarms WHERE alarm = 'rows not deleted'";
$n->poll_sql("SELECT ($alarm) IS NOT NULL");
like($n->sql($alarm), qr/session 1 .* "alice": relation "seen" does not exist \(schema "public" is not searched/, 'rows that stay raise an alarm');
unlike($n->sql($alarm, user => 'mallory'), qr/seen/, 'whose detail is confidential');
is($n->sql($seen), '', "the other role's function has not run");

$n->sql('DROP FUNCTION lower(varchar)', user => 'mallory');
$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
is($n->sql($seen), $both, 'without it the rows are deleted');
$n->poll_sql($alarm, '');
pass('and the alarm ends');
done_testing;
