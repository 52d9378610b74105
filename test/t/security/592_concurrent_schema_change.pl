# The origin of a transaction does not execute its DDL again, so it must not commit if a name in that DDL has changed its
# meaning: no other node could apply it (src/features/ddl/catalog/name_parts.c).  And a GRANT without a grant option must not block
# anybody (src/features/privileges/grant.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON DATABASE postgres TO app') for $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql($_, user => 'app')
  for 'CREATE SCHEMA "S.1"', 'CREATE SCHEMA data', q{CREATE TYPE data.mood AS ENUM ('ok')},
  map({ "CREATE TABLE $_ (id int PRIMARY KEY, v int)" } '"S.1".t', 'data.t'),
  map({ "CREATE FUNCTION $_ RETURNS int LANGUAGE sql RETURN 1" } '"S.1".f()', 'data.g(data.mood[])', 'data.h("S.1".t)'),
  'CREATE FUNCTION "S.1".keep() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NEW; END$$';
my ($holder, $changer) = map { $_->session(user => 'app') } $n1, $n2;
$changer->{on} = $n2;

# A change, and the statement that undoes it.
my @revoke = ('REVOKE ALL ON SCHEMA "S.1" FROM app', 'GRANT ALL ON SCHEMA "S.1" TO app');
my @rename = ('ALTER SCHEMA "S.1" RENAME TO z', 'ALTER SCHEMA z RENAME TO "S.1"');
my @cases = (
	[ 'GRANT EXECUTE ON FUNCTION "S.1".f() TO other', @revoke ],
	[ 'GRANT EXECUTE ON FUNCTION data.h("S.1".t) TO other', @revoke ],
	[ q{COMMENT ON FUNCTION "S.1".f() IS 'one'}, @rename ],
	[ q{COMMENT ON FUNCTION data.g IS 'one'}, 'ALTER TYPE data.mood RENAME TO z', 'ALTER TYPE data.z RENAME TO mood' ],
	[ 'CREATE VIEW data.v AS SELECT * FROM "S.1".t', @rename ],
	[ q{CREATE VIEW data.w AS SELECT '"S.1".t'::regclass::text}, @rename ],
	[ 'CREATE TRIGGER keep BEFORE INSERT ON data.t FOR EACH ROW EXECUTE FUNCTION "S.1".keep()', @rename ],
	[ 'ALTER TABLE data.t ADD FOREIGN KEY (v) REFERENCES "S.1".t', @rename ]);
for my $case (@cases)
{
	my ($ddl, $change, $undo) = @$case;
	is($holder->query("BEGIN; SET LOCAL paxos.row_locks = local; $ddl") . $changer->query($change), '', "$ddl, and meanwhile $change");
	like($holder->query('COMMIT'), qr/ERROR:  40001/, 'without locks on all nodes, COMMIT fails') or BAIL_OUT('node 2 cannot apply it');
	$n2->sql($undo, user => 'app');
	$n1->sql('SELECT paxos_barrier()');

	my $said = $holder->query("BEGIN; $ddl");
	blocks($changer, $change);
	is($said . $holder->query('COMMIT') . $changer->answer . $changer->query($undo), '', 'with them, the change waits');
	$n1->sql('SELECT paxos_barrier()');
}

$n1->sql($_, user => 'app') for 'GRANT USAGE ON SCHEMA data TO other', 'GRANT SELECT ON data.t TO other', 'CREATE TABLE data.u (id int PRIMARY KEY)',
  'GRANT SELECT (id) ON data.u TO other WITH GRANT OPTION';
my $other = $n1->session(user => 'other');
like($other->query('BEGIN; GRANT USAGE ON SCHEMA data TO other; GRANT SELECT ON data.t TO other; REVOKE ALL ON FUNCTION data.g FROM app'),
	qr/^WARNING:  01007(?!.*ERROR)/s, 'a role without grant options gets warnings');
is($changer->query(q{BEGIN; SET LOCAL lock_timeout = '5s'; CREATE TABLE data.x (id int PRIMARY KEY); CREATE INDEX ON data.t (v); ALTER FUNCTION data.g COST 2; ROLLBACK}),
	'', 'and locks nothing');
is($other->query('ROLLBACK; GRANT SELECT (id) ON data.u TO PUBLIC'), '', 'a grant option on a column suffices');
is($c->same_everywhere(q{SELECT has_column_privilege('public', 'data.u', 'id', 'SELECT')}, 'the nodes are equal'), 't', 'to grant on all nodes');

# The text of a command is written for standard_conforming_strings = on.
is($holder->query(q{SET standard_conforming_strings = off; BEGIN; CREATE TABLE data.y (id int PRIMARY KEY, v text DEFAULT E'\\\\'); COMMIT; ALTER TABLE data.y ADD w text DEFAULT E'\\\\'}),
	'', "the session's syntax of strings does not matter");

done_testing;
