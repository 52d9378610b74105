# A default that only looks like that of a serial column creates no sequence, which could be in a schema that is closed to
# the table's owner (src/features/ddl/origin/alter_clauses.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE ROLE app LOGIN;
CREATE SCHEMA own AUTHORIZATION app;
CREATE SCHEMA closed;
GRANT USAGE ON SCHEMA closed TO app;
CREATE TABLE closed.t (id int PRIMARY KEY, a int, b bigint NOT NULL, c text, d int NOT NULL);
CREATE TABLE closed.p (LIKE closed.t INCLUDING ALL) PARTITION BY HASH (id);
ALTER TABLE closed.t OWNER TO app;
ALTER TABLE closed.p OWNER TO app;
SQL
$n1->sql(q{CREATE FUNCTION own.nextval(regclass) RETURNS bigint STABLE RETURN 7; CREATE TABLE own.other (id serial PRIMARY KEY)}, user => 'app');

# An ordered sequence would become an object that any default can use.
$n1->sql(q{SELECT paxos_set_sequence_mode('own.other_id_seq', 'interleaved')});

my %defaults = (a => q{nextval('pg_index'::regclass)}, b => q{own.nextval('pg_proc'::regclass)}, c => q{own.nextval('pg_am'::regclass)});
for my $column (sort keys %defaults)
{
	is($n1->try("BEGIN; ALTER TABLE closed.t ALTER $column SET DEFAULT $defaults{$column}; COMMIT", user => 'app')->{err},
		'', "$defaults{$column} is accepted in a block");
	is($n1->try("ALTER TABLE closed.p ALTER $column SET DEFAULT $defaults{$column}", user => 'app')->{err},
		'', 'and for a partitioned table');
}
$defaults{e} = q{own.nextval('pg_type'::regclass)};
for my $table (qw(t p))
{
	is($n1->try("ALTER TABLE closed.$table ADD e bigint NOT NULL DEFAULT $defaults{e}", user => 'app')->{err},
		'', 'a new column can have such a default');
	like($n1->try("BEGIN; ALTER TABLE closed.$table ALTER d SET DEFAULT $_('own.other_id_seq'); COMMIT", user => 'app')->{err},
		qr/ERROR/, "$_() cannot draw from the sequence of an unrelated table")
	  for qw(nextval own.nextval);
}
is($n1->try(q{ALTER TABLE own.other ALTER id SET DEFAULT own.nextval('own.other_id_seq')}, user => 'app')->{sqlstate},
	'0A000', "a user's function is not taken for the built-in one");

$c->await_equal;
PaxosSchema::resync($c, $n2);
for my $node ($c->nodes)
{
	is($node->sql_after_barrier(q{SELECT count(*) FROM pg_class WHERE relkind = 'S' AND relnamespace = 'closed'::regnamespace}),
		0, 'the closed schema has no sequence');
	is($node->sql("SELECT string_agg(pg_get_expr(adbin, adrelid), ' ' ORDER BY adnum) FROM pg_attrdef WHERE adrelid = 'closed.$_'::regclass"),
		join(' ', @defaults{qw(a b c e)}), "$_ has the defaults that were specified")
	  for qw(t p);
}

done_testing;
