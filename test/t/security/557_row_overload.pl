# A call with the whole row of a table is bound as in PostgreSQL, and not to another role's polymorphic function
# (src/features/ddl/origin/statement.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', <<'END';
CREATE SCHEMA app;
CREATE TABLE t (id int PRIMARY KEY);
CREATE FUNCTION app.ok(t) RETURNS bool IMMUTABLE RETURN true;
CREATE FUNCTION app.both_ok(t, t) RETURNS bool IMMUTABLE RETURN true;
CREATE OPERATOR app.=== (function = app.both_ok, leftarg = t, rightarg = t);
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
END
$n1->sql(<<'END', user => 'guest');
CREATE FUNCTION ok(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT false';
CREATE FUNCTION any_two(anyelement, anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT false';
CREATE OPERATOR === (function = any_two, leftarg = anyelement, rightarg = anyelement)
END

sub trigger { my ($when) = @_; return "CREATE TRIGGER g AFTER UPDATE ON t FOR EACH ROW WHEN ($when) EXECUTE FUNCTION nothing()" }
for my $when ('ok(NEW)', 'NEW.ok', 'NEW === OLD')
{
	$n1->sql('SET search_path = app, public; ' . trigger($when));
	like($n2->sql(q{SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'g'}), qr/app\./, "$when calls the function that takes the row");
	$n1->sql('DROP TRIGGER g ON t');
}
my $needs_table = qr/refers to a consensus table itself/;
$n1->fails("SET search_path = app, public; $_", '0A000', $needs_table, $_) for 'ALTER TABLE t ADD CHECK (ok(t))', 'ALTER TABLE t ADD v int CHECK (ok(t))';
is($n1->try(trigger('NEW IS DISTINCT FROM OLD AND any_two(NEW, OLD)'))->{err}, '', 'other calls with whole rows are allowed');

$n1->sql($_) for <<'END', 'CREATE DOMAIN app.row_of_u AS u; CREATE FUNCTION app.ok(app.row_of_u) RETURNS bool IMMUTABLE RETURN true';
CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
CREATE TABLE u (id int PRIMARY KEY);
CREATE FUNCTION app.ok(p) RETURNS bool IMMUTABLE RETURN true
END
$n1->fails("SET search_path = app, public; $_", '42725', qr/not unique/, $_)
  for trigger('ok(NEW)') =~ s/ON t/ON p1/r, 'ALTER TABLE p1 ADD CHECK (ok(p1))', 'ALTER TABLE u ADD CHECK (ok(u))';

$n1->sql(q{CREATE FUNCTION app.digest(u[]) RETURNS text IMMUTABLE RETURN 'app'});
$n1->sql('CREATE DOMAIN digest AS text', user => 'guest');
$n1->fails(q{SET search_path = app, public; ALTER TABLE u ADD CHECK (digest(ARRAY[u]) <> '')},
	'0A000', $needs_table, 'nor does a call become a cast');

$n1->sql(<<'END', user => 'guest');
CREATE FUNCTION tell() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE 'called by %', current_user; END$$;
CREATE OR REPLACE FUNCTION ok(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
CREATE FUNCTION ok_too(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()'
END
$n1->sql(<<'END');
ALTER TABLE t ADD ok_too bool;
CREATE FUNCTION ok_too(t) RETURNS bool IMMUTABLE RETURN true;
CREATE FUNCTION all_ok() RETURNS bool STABLE LANGUAGE plpgsql AS 'DECLARE r t; BEGIN RETURN ok(r); END';
CREATE TABLE others PARTITION OF p DEFAULT
END
$n1->fails("SET search_path = app, public; ALTER TABLE t $_", '0A000', $needs_table, "the trial does not call the overload: $_")
  for 'ADD CHECK (ok(t))', 'ADD CHECK (t.ok)', 'ADD CHECK ((t.*).ok)', 
  'ADD EXCLUDE (id WITH =) WHERE (ok(t))', 'DROP ok_too, ADD CHECK (t.ok_too)';
$n1->fails('SET search_path = app, public; CREATE TABLE p2 PARTITION OF p (EXCLUDE (id WITH =) WHERE (ok(p2))) FOR VALUES IN (2)',
	'42725', qr/not unique/, 'nor does that of a partition');
is($n1->try("SET search_path = app, public; BEGIN; ALTER TABLE t $_")->{err}, '', "the overload does not disturb $_")
  for 'ADD v bool DEFAULT all_ok()', 'ADD ok bool CHECK (t.ok)';

my $guest = $n1->session(user => 'guest');
is($guest->query(<<'END'), '', 'a role has overloads that no call of another can mean');
CREATE TEMP TABLE u ();
CREATE FUNCTION pg_temp.row_to_json(pg_temp.u) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION pg_temp.row_to_json(public.u) RETURNS int LANGUAGE sql AS 'SELECT 1'
END
$n1->sql('CREATE FUNCTION app.row_to_json(u) RETURNS int RETURN 1');
is($n1->try('ALTER TABLE u ADD CHECK (row_to_json(u) IS NOT NULL)')->{err}, '', 'they do not count');
$guest->close;

$n1->sql('SELECT paxos_unreplicate_database()');
is($n1->try($_)->{err}, '', "the row can be cast to its own type: $_")
  for 'DROP TRIGGER g ON t; ' . trigger('NEW::t IS DISTINCT FROM OLD::t'), 'ALTER TABLE t ADD CHECK (t::t IS NOT NULL)', 'ALTER TABLE t ADD CHECK (t::t::t IS NOT NULL)',
  'ALTER TABLE t ADD w int CHECK (t::t IS NOT NULL)', 'CREATE POLICY whole ON t USING (t::t IS NULL)';
$n1->sql('SET search_path = app, public; ' . trigger('ok(NEW)') =~ s/TRIGGER g/TRIGGER h/r);
$n1->sql('SET search_path = app, public; CREATE POLICY mine ON t USING (ok(t))');
PaxosSchema::same_after_snapshot($c);

done_testing;
