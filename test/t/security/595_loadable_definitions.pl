# No DDL of an ordinary role leaves a definition that a snapshot cannot create, or would bind to another function
# (src/features/ddl/bindings/loadable.c), not even with concurrent DDL (src/features/ddl/bindings/resolution.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');
sub function { my ($signature) = @_; return "CREATE FUNCTION $signature RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1'"; }

$n1->sql(join(";\n", map({ function($_) } 'f(int)', 'in_default(int)', 'in_policy(int)', 'poly(anyelement)', 'named()', 'spare(int, int = 1)',
	'gen(a int, b int = 1)', 'inner_one(int)', 'step(int, anyelement)', 'one(int, int)', 'any_two(anyelement, anyelement)'), <<'END'), %app);
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TYPE pair AS (a int, b int);
CREATE DOMAIN moody AS mood;
CREATE CAST (mood AS int) WITH INOUT;
CREATE CAST (mood AS bigint) WITH INOUT;
CREATE TABLE t (id int PRIMARY KEY DEFAULT in_default(1), m mood, d moody, ms mood[], g int GENERATED ALWAYS AS (gen(id)) STORED);
CREATE POLICY p ON t USING (in_policy(id) = 1);
CREATE OPERATOR ### (FUNCTION = any_two, LEFTARG = anyelement, RIGHTARG = anyelement);
CREATE VIEW v AS SELECT f(id), poly(id), id ### id AS op, 'named'::regproc, d::int, ms::bigint[], m = m AS same FROM t;
CREATE FUNCTION later(mood, mood) RETURNS mood RETURN $2;
CREATE AGGREGATE last_mood(mood) (SFUNC = later, STYPE = mood, INITCOND = 'sad');
CREATE FUNCTION keep(pair, int) RETURNS pair RETURN $1;
CREATE AGGREGATE pairs(int) (SFUNC = keep, STYPE = pair, INITCOND = '(1,2)');
CREATE AGGREGATE steps(text) (SFUNC = step, STYPE = int);
CREATE FUNCTION same(anyelement, int) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
CREATE FUNCTION rank_of(mood) RETURNS float8 RETURN 1;
END

# ---- changes that would invalidate another definition ----

for (
	[ function('f(int, int = 1)'), '0A000', qr/would invalidate rule _RETURN on view v.*f\(integer\) would be ambiguous/s ],
	[ 'ALTER FUNCTION spare RENAME TO f', '0A000', qr/ambiguous/ ],
	[ function('in_default(int, int = 1)'), '0A000', qr/default value for column id/ ],
	[ function('in_policy(int, int = 1)'), '0A000', qr/policy p/ ],
	[ function('poly(int)'), '0A000', qr/would mean public.poly\(integer\)/ ],
	[ function('step(int, text)'), '0A000', qr/function steps/ ],
	[ function('named(int)'), '42725', qr/could create rule _RETURN on view v/ ],
	[ 'CREATE OPERATOR ### (FUNCTION = one, LEFTARG = int, RIGHTARG = int)', '0A000', qr/mean another/ ],
	[ 'CREATE CAST (mood AS float8) WITH FUNCTION rank_of AS IMPLICIT', '0A000', qr/operator =/ ],
	[ 'DROP CAST (mood AS int)', '2BP01', qr/view v uses it/ ],
	[ 'DROP CAST (mood AS bigint)', '2BP01', qr/view v uses it/ ],
	[ q{ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'}, '22P02', qr/could create function last_mood/ ],
	[ 'ALTER TYPE pair ADD ATTRIBUTE c int', '22P02', qr/could create function pairs/ ],
	[ function('gen(a int, b int = random()::int)') =~ s/CREATE/CREATE OR REPLACE/r, '0A000', qr/must remain immutable/ ],
	[ function('gen(a int, b int = inner_one(1))') =~ s/CREATE/CREATE OR REPLACE/r, '42501', qr/to simplify/ ],
	[ q{CREATE VIEW names AS SELECT '{t}'::regclass[]}, '0A000', qr/names objects/ ],
	[ q{ALTER VIEW v ALTER f SET DEFAULT cardinality('{t}'::regclass[])}, '0A000', qr/names objects/ ],
	[ q{ALTER TABLE t ALTER id SET DEFAULT cardinality('{v}'::regclass[])}, '0A000', qr/names objects/ ],
	[ q{CREATE TABLE u (a int CHECK (a = cardinality('{v}'::regclass[])))}, '0A000', qr/names objects/ ],
	[ q{CREATE POLICY q ON t USING (cardinality('{guest}'::regrole[]) = 1)}, '0A000', qr/names objects/ ],
	[ q{CREATE TRIGGER r BEFORE UPDATE ON t FOR EACH ROW WHEN (cardinality('{v}'::regclass[]) = 1) EXECUTE FUNCTION suppress_redundant_updates_trigger()},
		'0A000', qr/names objects/ ],
	[ 'CREATE AGGREGATE loose(int) (SFUNC = same, STYPE = mood, FINALFUNC = poly)', '0A000', qr/state type/ ],
	[ q{CREATE AGGREGATE tables(regclass) (SFUNC = array_append, STYPE = regclass[], INITCOND = '{t}')}, '0A000', qr/initial state/ ])
{
	my ($sql, $sqlstate, $message) = @$_;
	$n2->fails($sql, $sqlstate, $message, $sql, %app);
}
ok($n2->try($_, %app)->{ok}, "allowed: $_")
  for function('f(text)'), function('poly(text)'), q{ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'},
  q{CREATE VIEW types AS SELECT '{int4,text}'::regtype[], ARRAY['t'::regclass]}, 'CREATE CAST (mood AS float8) WITH FUNCTION rank_of',
  'CREATE CAST (mood AS real) WITH INOUT', 'CREATE OR REPLACE FUNCTION rank_of(mood) RETURNS float8 RETURN $1::real';

# ---- concurrent DDL ----

# Node 1 would object in advance.
$n1->sql('SET paxos.ddl = tables; REVOKE EXECUTE ON FUNCTION paxos.try_statement FROM paxos_peer');
my ($one, $two) = map { $_->session(%app) } $n1, $n2;
$_->query('SET paxos.row_locks = local') for $one, $two;
my $round = 0;

# Returns the SQL for a definition, and for a change that does not go with it.
sub rivals
{
	my ($kind) = @_;
	my $r = 'r' . ++$round;
	$n1->sql("CREATE TYPE $r AS ENUM ('1'); CREATE TABLE ${r}_t (a $r); CREATE CAST ($r AS int) WITH INOUT;" . function("$r(int, int)"), %app);
	$c->await_equal;
	return ("CREATE VIEW ${r}_v AS SELECT a::int FROM ${r}_t", "DROP CAST ($r AS int)") if $kind eq 'cast';
	return ("CREATE VIEW ${r}_v AS SELECT $r(1, 2)", function("$r(int, int, int = 1)"));
}

for my $kind ('cast', 'overload')
{
	for my $reversed (0, 1)
	{
		my ($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
		is($two->query("BEGIN; $late") . $one->query($early), '', "$early, while a transaction has run $late");
		$c->await_equal;
		like($two->end, qr/40001/, 'the transaction fails');

		# Node 2 tries its statement before it has applied the other.
		($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
		$_->query('SET paxos.read_consistency = local') for $one, $two;
		my $answer = $n2->overtaken($two, $late, sub { is($one->query($early), '', "$early is decided first") });
		like($answer, qr/42846|42725|2BP01|0A000/, 'the other statement is retried, and fails');
	}
}
unlike($n1->log_since(0) . $n2->log_since(0), qr/promised not to apply/, 'no learner has met an error');

# ---- what exists on the current nodes only ----

$_->sql('SET paxos.ddl = tables; CREATE ROLE local_reader; CREATE ROLE local_writer') for $c->nodes;
$_->sql('SET paxos.ddl = tables; CREATE SCHEMA mine; CREATE SCHEMA other; CREATE TEXT SEARCH DICTIONARY english_copy (TEMPLATE = snowball, language = english, stopwords = english)', %app)
  for $c->nodes;
$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA other GRANT SELECT ON TABLES TO local_reader', user => 'guest');
$n1->sql(function('mine.h()') . <<'END', %app);
; CREATE POLICY w ON t TO local_writer USING (true);
CREATE TEXT SEARCH DICTIONARY synonyms (TEMPLATE = thesaurus, dictfile = thesaurus_sample, dictionary = 'public.english_copy');
END

my $new = $c->add_server;
$new->start;
$new->create_extension;
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
PaxosSchema::await_snapshot($new, 0);
$c->await_equal;
is(PaxosSchema::differences($new, [$n1]), '', 'a new node has all definitions');
is($new->sql(q{SELECT count(*), bool_or(rolcanlogin) FROM pg_roles WHERE rolname ~ '^local_'}), '2|f', 'and placeholders for local roles');

$new->sql('SET paxos.ddl = tables; CREATE TEXT SEARCH DICTIONARY english_copy (TEMPLATE = snowball, language = english, stopwords = english)');
is($new->sql(q{SELECT ts_lexize('synonyms', 'supernovae')}), '{sn}', 'the thesaurus works when it has its dictionary');

$new->stop;
$_->sql('SET paxos.ddl = tables; CREATE ROLE local_late; CREATE SCHEMA late') for $n1, $n2;
$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA late GRANT SELECT ON TABLES TO local_late', user => 'guest');
$new->start;
$c->await_equal;
is($new->sql(q{SELECT defaclacl FROM pg_default_acl WHERE defaclnamespace = 'late'::regnamespace}), '{local_late=r/guest}', 'so has a node that was down');

# ---- DROP OWNED by a grantee of default privileges ----

$n1->sql('CREATE ROLE leaver LOGIN');
$n1->sql('ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO leaver, guest; ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT USAGE ON TYPES TO leaver', %app);
$n2->sql('DROP OWNED BY leaver', user => 'leaver');
$n1->sql('DROP ROLE leaver');
like($c->same_everywhere(q{SELECT defaclacl FROM pg_default_acl WHERE defaclrole = 'app'::regrole}, 'default privileges'), qr/^\{app=\w+\/app,guest=r\/app\}$/,
	'DROP OWNED revokes default privileges');

done_testing;
