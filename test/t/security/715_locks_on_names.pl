# The lock on a new name delays only DDL that could take the same name (src/features/table_locks/object_lock.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
for my $role ('alice', 'bob')
{
	$n1->sql("CREATE ROLE $role LOGIN; CREATE SCHEMA AUTHORIZATION $role");
	$n1->sql($_, user => $role) for 'CREATE TABLE t (id serial PRIMARY KEY)', 'CREATE VIEW v AS SELECT 1 AS i';
}
$n2->sql('SELECT paxos_barrier()');

my @statements = (
	'CREATE RULE r AS ON DELETE TO t DO INSTEAD NOTHING',
	'CREATE TRIGGER g BEFORE UPDATE ON v EXECUTE FUNCTION suppress_redundant_updates_trigger()',
	'CREATE POLICY p ON t USING (id = (SELECT 1))',
	'ALTER SEQUENCE t_id_seq RENAME TO s');
my $holder = $n2->session(user => 'bob');
is($holder->query(join '; ', 'BEGIN', @statements), '', 'a role takes names in its own schema');

my ($alice, $admin) = ($n1->session(user => 'alice'), $n1->session);
$_->query(q{SET lock_timeout = '2s'}) for $alice, $admin;
is($alice->query($_), '', "another role: $_") for @statements;
is($admin->query("CREATE SCHEMA $_"), '', "a schema $_") for qw(r g p s);
is($admin->query('CREATE TABLE bob.r (id int PRIMARY KEY)'), '', 'a table with the name of the rule');

$admin->query(q{SET lock_timeout = '200ms'});
like($admin->query('CREATE TYPE bob.s AS ENUM ()'), qr/55P03/, 'the new name of the sequence is locked in its schema');
like($admin->query($statements[1] =~ s/ON v/ON bob.v/r), qr/55P03/, 'and that of the trigger on its view');
is($holder->query('COMMIT'), '', 'the first role commits');

done_testing;
