# Replicating or creating a database changes no privilege of a user's role.  Guards install() and found() in src/features/server/further.c.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 4);
my ($n1, $n2, $n3) = $c->nodes;

sub everywhere { my ($sql, %opt) = @_; return join ' ', map { $_->sql($sql, %opt) } $c->alive; }
sub calls { my ($database) = @_; return join ' ', map { $_->try('SELECT public.salary()', database => $database, user => 'guest')->{sqlstate} } $c->alive; }

my $closes = q{SET paxos.ddl = tables; REVOKE ALL ON SCHEMA public FROM PUBLIC; CREATE FUNCTION salary() RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 5000};
my $reads_kv = q{SELECT has_table_privilege('app', 'paxos.kv', 'SELECT')};
my $reads_expiry = $reads_kv =~ s/kv/kv_expiry/r;

$n1->sql('CREATE ROLE guest LOGIN; CREATE ROLE app LOGIN');
$n1->sql('SET paxos.ddl = tables; CREATE DATABASE payroll OWNER app');
$n1->sql($closes, database => 'payroll');
$n1->sql('SET paxos.ddl = tables; CREATE DATABASE model');
$n1->sql($closes, database => 'model');

$n3->stop;
$n1->sql(q{SELECT paxos_add_database('payroll')});
$n1->sql('CREATE DATABASE of_local TEMPLATE model');
$n3->start;
$n1->sql('SET paxos.ddl = tables; DROP DATABASE model');
await_databases('of_local payroll', $c->nodes);
is(calls('payroll'), '42501 42501 42501', 'a closed schema stays closed, also on a node that was down');
is(calls('of_local'), '42501 42501 42501', 'and in the copy of a local template');

$n3->sql('CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES', database => 'payroll', user => 'app');
is(everywhere('SELECT count(*) FROM t', database => 'payroll'), '1 1 1', 'the nodes need no privilege on it');
is(everywhere($reads_kv, database => 'payroll'), 't t t', 'the owner can dump the new paxos.kv');
is(everywhere($reads_expiry, database => 'payroll'), 't t t', 'and its times to live');

$n1->sql('CREATE DATABASE open_copy TEMPLATE payroll OWNER app');
is(calls('open_copy') . ' ' . everywhere($reads_kv, database => 'open_copy'), '42501 42501 42501 t t t', 'a copy has the privileges of a replicated template');
$n1->sql('DROP DATABASE open_copy');
$n1->sql('REVOKE ALL ON paxos.kv, paxos.kv_expiry FROM pg_database_owner', database => 'payroll');
$n1->sql('CREATE DATABASE closed_copy TEMPLATE payroll OWNER app');
is(everywhere($reads_kv, database => 'closed_copy'), 'f f f', 'also if paxos.kv is closed in it');
is(everywhere($reads_expiry, database => 'closed_copy'), 'f f f', 'with its times to live');

# ---- a schema that is created for the extension ----
my $may_use = q{SELECT has_schema_privilege('guest', extnamespace, 'USAGE') FROM pg_extension WHERE extname = 'paxos_ext'};
for my $case ([ 'GRANT USAGE ON SCHEMA public TO PUBLIC', 't t t' ], [ 'REVOKE ALL ON SCHEMA public FROM PUBLIC', 'f f f' ])
{
	my ($in_root, $wanted) = @$case;
	$n1->sql($in_root);
	$n1->sql('SET paxos.ddl = tables; CREATE DATABASE bare');
	$n1->sql('DROP SCHEMA public', database => 'bare');
	$n1->sql(q{SELECT paxos_add_database('bare')});
	is(everywhere($may_use, database => 'bare'), $wanted, "a new schema is like the root's after $in_root");
	$n1->sql('DROP DATABASE bare');
}

done_testing();
