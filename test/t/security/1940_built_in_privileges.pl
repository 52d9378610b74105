# The privileges, owners and comments of built-in objects, of our own and of parameters are replicated (src/features/privileges/built_in.c).
#
# Fails without each of these:
#	paxos_replicate_database() sends what was changed before (paxos_built_ins_command) ("before the call")
#	a snapshot finds a deleted comment (rewrite_row) ("a newcomer")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
my $state = <<'SQL';
SELECT md5(string_agg(t, ' ' ORDER BY t)) FROM (
 SELECT concat(oid::regprocedure, proowner::regrole, proacl, obj_description(oid)) FROM pg_proc
 UNION ALL SELECT concat(oid::regclass, relowner::regrole, relacl, obj_description(oid)) FROM pg_class WHERE relkind IN ('r', 'v')
  AND oid NOT IN (SELECT relid FROM paxos.tables)
 UNION ALL SELECT concat(attrelid::regclass, attname, attacl, col_description(attrelid, attnum)) FROM pg_attribute WHERE attrelid < 16384
 UNION ALL SELECT concat(typname, typowner::regrole, typacl) FROM pg_type WHERE oid < 16384
 UNION ALL SELECT concat(nspname, nspowner::regrole, nspacl) FROM pg_namespace WHERE nspname !~ 'temp'
 UNION ALL SELECT concat(lanname, lanowner::regrole, lanacl) FROM pg_language
 UNION ALL SELECT concat(pg_describe_object(classoid, objoid, objsubid), description) FROM pg_description WHERE objoid < 16384
 UNION ALL SELECT concat(cfgname, cfgowner::regrole) FROM pg_ts_config
 UNION ALL SELECT concat(datname, shobj_description(oid, 'pg_database')) FROM pg_database
 UNION ALL SELECT concat(parname, paracl) FROM pg_parameter_acl) r(t)
SQL

# Each statement must change the state, in the same way on all nodes.
sub replicated
{
	my ($node, $sql, @options) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $before = $node->sql_after_barrier($state);
	is($node->try($sql, @options)->{err}, '', $sql);
	isnt($c->same_everywhere($state, 'after the statements'), $before, '... has an effect');
	return;
}

$n1->sql(<<'SQL');
CREATE ROLE clerk LOGIN; CREATE ROLE boss LOGIN; CREATE TABLE old (id int PRIMARY KEY);
REVOKE ALL ON FUNCTION pg_sleep_for FROM PUBLIC; GRANT SET ON PARAMETER log_duration TO clerk;
SELECT paxos_replicate_database();
SQL
is($c->same_everywhere(q{SELECT has_function_privilege('clerk', 'pg_sleep_for(interval)', 'EXECUTE'), has_parameter_privilege('clerk', 'log_duration', 'SET')},
	'changes before the call'), 'f|t', '... are those of its node');

replicated($n2, $_)
  for 'REVOKE SELECT ON pg_proc, information_schema.routines FROM PUBLIC; GRANT SELECT (proname, ctid) ON pg_proc TO clerk',
  'REVOKE EXECUTE ON FUNCTION pg_sleep FROM PUBLIC; GRANT EXECUTE ON FUNCTION pg_sleep TO boss WITH GRANT OPTION',
  'REVOKE USAGE ON LANGUAGE plpgsql, sql FROM PUBLIC; REVOKE USAGE ON TYPE money FROM PUBLIC; REVOKE USAGE ON SCHEMA information_schema FROM PUBLIC',
  'GRANT SET, ALTER SYSTEM ON PARAMETER log_statement, my.own TO clerk, boss',
  'GRANT SELECT ON old, pg_authid TO boss; GRANT SELECT ON ALL TABLES IN SCHEMA information_schema TO boss',
  'GRANT EXECUTE ON FUNCTION paxos_transfer_leadership(text) TO boss',
  'ALTER FUNCTION initcap OWNER TO boss; ALTER VIEW pg_cursors OWNER TO boss; ALTER TYPE xid8 OWNER TO boss; ALTER LANGUAGE plpgsql OWNER TO boss;'
  . 'ALTER TEXT SEARCH CONFIGURATION french OWNER TO boss',
  q{COMMENT ON FUNCTION reverse(text) IS NULL; COMMENT ON COLUMN pg_class.relname IS 'it''s'; COMMENT ON OPERATOR - (NONE, int) IS 'minus';}
  . q{COMMENT ON COLLATION "C" IS 'bytes'; COMMENT ON ACCESS METHOD hash IS NULL; COMMENT ON EXTENSION plpgsql IS 'other'; COMMENT ON CAST (int AS bigint) IS 'wider'};
replicated($n3, 'GRANT EXECUTE ON FUNCTION pg_sleep TO clerk', user => 'boss');
replicated($n3, q{GRANT SET ON PARAMETER log_lock_waits TO clerk; COMMENT ON DATABASE postgres IS 'ours'}, database => 'template1');
$n1->fails('GRANT SELECT ON pg_authid TO clerk', '42501', qr/permission denied/, 'PostgreSQL checks the privileges', user => 'clerk');
$n1->sql('BEGIN; GRANT SELECT ON pg_authid TO clerk; ROLLBACK');
is($c->same_everywhere(q{SELECT has_table_privilege('clerk', 'pg_authid', 'SELECT')}, 'after ROLLBACK'), 'f', '... nothing is granted');

my ($first, $second) = map { $_->session } $n1, $n2;
$first->query('BEGIN; REVOKE ALL ON FUNCTION pg_sleep_until FROM PUBLIC');
$second->ask('GRANT EXECUTE ON FUNCTION pg_sleep_until TO boss');
$n2->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE query ~ '^GRANT' AND wait_event_type <> 'Client'}, 1);
is($first->end . $second->answer, '', 'concurrent statements succeed');
like($c->same_everywhere(q{SELECT proacl FROM pg_proc WHERE proname = 'pg_sleep_until'}, 'concurrent statements'), qr/^\{\w+=X\S+,boss=X[^,]+$/, '... both count');

$n1->sql('GRANT CREATE ON SCHEMA public TO clerk; GRANT USAGE ON LANGUAGE plpgsql TO clerk');
$n2->sql(q{CREATE TABLE note (id serial PRIMARY KEY, t text UNIQUE); CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'}, user => 'clerk');
$n1->sql('REVOKE USAGE ON LANGUAGE plpgsql FROM clerk');
$c->add_newcomer('four', cut => -1);
$c->same_everywhere($state, 'a newcomer');
$c->misses_the_log($n2, sub {
	$c->await_leader;
	$n1->sql('REVOKE EXECUTE ON FUNCTION pg_sleep FROM clerk', user => 'boss');
	$n1->sql('GRANT SELECT ON pg_proc TO PUBLIC; COMMENT ON COLUMN pg_class.relname IS NULL; DROP OWNED BY clerk; DROP ROLE clerk');
});
$c->same_everywhere($state, 'a node that has missed the log');
replicated($n3, 'REASSIGN OWNED BY boss TO CURRENT_USER; DROP OWNED BY boss; DROP ROLE boss');
is($n2->sql('SELECT count(*) FROM pg_parameter_acl'), 0, 'no parameter has privileges');

done_testing();
