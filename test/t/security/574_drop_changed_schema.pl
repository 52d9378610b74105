# DROP SCHEMA of a local schema drops replicated objects only if the schema has the same name and owner after it has been
# locked (src/features/ddl/origin/drop.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
my $dropper = $n1->session(user => 'alice');
my $other = $n1->session;

sub create_schema
{
	my ($schema, $table_owner) = @_;
	$_->sql("CREATE SCHEMA $schema AUTHORIZATION alice; GRANT ALL ON SCHEMA $schema TO PUBLIC") for $c->nodes;
	$n1->sql("CREATE TABLE $schema.t (id int PRIMARY KEY) USING paxos", user => $table_owner);
	return;
}

sub await_waiting
{
	my ($session) = @_;
	return $n1->poll_sql("SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $session->{pid} AND NOT granted)");
}

# The result of a DROP that waits until a transaction with these statements commits.
sub drop_after
{
	my ($schema, $statements) = @_;
	$other->query("BEGIN; $statements");
	$dropper->ask("DROP SCHEMA $schema CASCADE");
	await_waiting($dropper);
	$other->query('COMMIT');
	return $dropper->answer;
}

sub table_exists { my ($schema) = @_; return $n2->sql_after_barrier("SELECT to_regclass('$schema.t') IS NOT NULL") }

create_schema('given', 'alice');
like(drop_after('given', 'ALTER SCHEMA given OWNER TO bob'), qr/42501: must be owner of schema given/, 'the owner has changed');
is(table_exists('given'), 't', 'the table remains');

create_schema('renamed', 'bob');
like(drop_after('renamed', 'ALTER SCHEMA renamed RENAME TO kept'), qr/3F000/, 'the name has changed');
is(table_exists('renamed'), 't', 'the table remains');

create_schema('replaced', 'bob');
is(drop_after('replaced', 'ALTER SCHEMA replaced RENAME TO old; CREATE SCHEMA replaced AUTHORIZATION alice'),
	'', 'another schema has taken the name');
is(table_exists('replaced') . $n1->sql(q{SELECT to_regnamespace('replaced')}), 't', 'only that one is dropped');

create_schema('first', 'bob');
create_schema('second', 'bob');
$n1->sql('SET paxos.ddl = "all"; CREATE VIEW first.v AS SELECT 1');
my $renamer = $n1->session;
$other->query('BEGIN; CREATE TABLE second.local (id int)');
$dropper->ask('DROP SCHEMA first, second CASCADE');
await_waiting($dropper);
like($renamer->query(q{SET lock_timeout = '100ms'; ALTER SCHEMA first RENAME TO third}),
	qr/55P03/, 'a schema keeps its name while the statement waits for the next one');
$other->query('COMMIT');
like($dropper->answer, qr/\A(?!.*ERROR).*drop cascades to view first\.v/s, 'the statement succeeds, and lists the replicated objects');
is(table_exists('first') . table_exists('second'), 'ff', 'and drops both tables');

done_testing();
