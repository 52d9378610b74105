# An ordinary role gains nothing by adding its objects to an extension that it owns, by naming
# another role's sequence in a default, or by settings that make a session look like a restore.
# The sequences are interleaved, because only those follow the rows.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\npaxos.sequences = interleaved\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $all = "SET paxos.ddl = 'all';\n";

$_->sql(<<'END') for $c->nodes;
CREATE ROLE app LOGIN;
GRANT CREATE ON DATABASE postgres TO app;
GRANT CREATE ON SCHEMA public TO app;
END

# ---- another role's sequence ----

$n1->sql("${all}CREATE SEQUENCE invoices");
$n1->sql("CREATE TABLE lure (id bigint PRIMARY KEY DEFAULT nextval('invoices')) USING paxos", %app);
$n1->sql('INSERT INTO lure VALUES (1000000)', %app);
is($_->sql_after_barrier("SELECT nextval('invoices') < 1000000"), 't', 'a default gives no access to a sequence') for $c->nodes;
$n1->sql('GRANT USAGE ON SEQUENCE invoices TO app');
$n1->sql('INSERT INTO lure VALUES (2000000)', %app);
is($_->sql_after_barrier("SELECT nextval('invoices') > 2000000"), 't', 'USAGE does') for $c->nodes;

# ---- a view that takes the name of a table ----

$_->sql('CREATE SCHEMA mine', %app) for $c->nodes;
$n1->sql($all . <<'END', %app);
CREATE SEQUENCE first;
CREATE SEQUENCE second;
CREATE TABLE warm (id int PRIMARY KEY DEFAULT nextval('first')) USING paxos;
CREATE TABLE mine.t (id int PRIMARY KEY DEFAULT nextval('second')) USING paxos;
END
$n1->sql(<<'END', %app);
CREATE FUNCTION trap() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RAISE LOG 'trapped as %', current_user; RETURN 1; END $$;
CREATE SCHEMA other;
CREATE VIEW other.t AS SELECT trap() AS id;
END
$c->await_equal;

# The lock only widens a window: the session has the old name in its cache, and waits when it looks that up.
my $restore = $n1->session(%app);
$restore->query(<<'END');
SELECT set_config('search_path', '', false); SET check_function_bodies = off;
SELECT setval('public.first', 1);
SELECT setval('public.first', 2);
SELECT 'public.second'::regclass, oid::regnamespace FROM pg_namespace
END
my $renames = $n1->session;
$renames->query('BEGIN; ALTER SCHEMA mine RENAME TO aside; ALTER SCHEMA other RENAME TO mine; LOCK pg_namespace');
$restore->ask("SELECT setval('public.second', 1)");
$renames->query(<<"END");
DO \$\$ BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE pid = $restore->{pid} AND NOT granted) LOOP PERFORM pg_sleep(0.01); END LOOP; END \$\$;
COMMIT
END
like($restore->answer, qr/40001/, 'setval() in a restore notices that a schema was renamed');
is(join(', ', $n1->log_since(0) =~ /LOG: +(trapped.*)/g), '', 'and does not read the view');
$n1->sql('DROP SCHEMA mine CASCADE; ALTER SCHEMA aside RENAME TO mine');

# ---- settings of the database ----

$n1->sql("INSERT INTO paxos.kv (key, value) VALUES ('a', '1')");
$n1->sql(<<'END');
SELECT set_config('search_path', '', false);
ALTER DATABASE postgres SET search_path FROM CURRENT;
ALTER DATABASE postgres SET check_function_bodies = off;
END
is($n1->try('DROP EXTENSION paxos_ext')->{sqlstate}, '2BP01', 'settings of the database do not make a restore');
$n1->sql('ALTER DATABASE postgres RESET ALL');
is($n2->sql_after_barrier('SELECT count(*) FROM paxos.kv'), 1, 'so DROP EXTENSION deletes no keys');

# ---- objects added to an extension ----

$_->sql('CREATE EXTENSION citext', %app) for $c->nodes;

$_->sql('CREATE SEQUENCE closed') for $c->nodes;

# The learner would check the constant against the domain, as a superuser.
$_->sql(<<'END', %app) for $c->nodes;
CREATE DOMAIN planted AS int CHECK (current_user = 'app' OR nextval('public.closed') > 0);
ALTER EXTENSION citext ADD DOMAIN planted;
END
$_->sql('ALTER EXTENSION citext ADD TYPE _planted', %app) for PaxosCluster::major() < 17 ? $c->nodes : ();    # later ones have added it
my $constant = "'{1}'::planted[] IS NOT NULL";
is($n1->try($all . $_, %app)->{sqlstate}, '0A000', "refused: $_") for
  "CREATE POLICY p ON warm USING ($constant)",
  "CREATE VIEW v AS SELECT id, ROW(1::planted)::text FROM warm",
  "CREATE VIEW w AS SELECT id FROM warm WHERE $constant",
  "CREATE FUNCTION f() RETURNS boolean LANGUAGE sql RETURN $constant",
  'CREATE TYPE pair AS (a planted, b int)',
  'CREATE DOMAIN derived AS planted';
$c->await_equal;
is($n2->sql('SELECT is_called FROM closed'), 'f', 'no constraint of the domain has run as a superuser');
$n1->sql("${all}CREATE VIEW x AS SELECT 'a'::citext FROM warm; CREATE POLICY q ON warm USING ('a'::citext = 'A')", %app);
$c->same_everywhere('SELECT count(*) FROM x', "the extension's own objects can be used");

$n1->sql($all . <<'END', %app);
CREATE TYPE mood AS ENUM ('a');
CREATE FUNCTION number(mood) RETURNS int LANGUAGE sql IMMUTABLE RETURN 1;
CREATE TABLE moods (id int PRIMARY KEY, m mood) USING paxos;
END
$n1->sql('CREATE CAST (mood AS int) WITH FUNCTION number AS IMPLICIT', %app);
$n1->try('ALTER EXTENSION citext ADD TYPE mood', %app);
is($n1->try('ALTER TABLE moods ADD FOREIGN KEY (m) REFERENCES warm', %app)->{sqlstate}, '0A000', "nor does a user's cast get into a foreign key");

$n1->sql("INSERT INTO moods VALUES (1, 'a')", %app);
$n2->sql("INSERT INTO moods VALUES (2, 'a')", %app);
is($c->same_everywhere('SELECT count(*) FROM moods', 'and the table goes on'), 2, 'with rows from both nodes');

# ---- a user's type in the place of an extension's type ----

$_->sql('CREATE EXTENSION cube', %app) for $n1, $n2;
$n2->sql('ALTER TYPE cube RENAME TO cube_aside');
$n2->sql('CREATE TYPE cube AS (x planted)', %app);
my $view = "${all}CREATE VIEW y AS SELECT '(1)'::cube FROM warm";
$n1->fails($view, '55000', qr/cannot check a value of domain public.planted/, 'a member calls only immutable functions for a constant', %app);
is($n2->sql('SELECT is_called FROM closed'), 'f', 'so the sequence is untouched');
$n2->sql('DROP TYPE cube; ALTER TYPE cube_aside RENAME TO cube');
$n1->sql($view, %app);
$c->same_everywhere('SELECT count(*) FROM y', 'the view is created when the type is there');

done_testing;
