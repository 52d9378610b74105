# In a replicated database, a node that joins has the same privileges on schema public as the others,
# even if the database was empty when it became replicated.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql(q{CREATE ROLE app LOGIN; CREATE ROLE outsider LOGIN;
	REVOKE ALL ON SCHEMA public FROM PUBLIC; GRANT ALL ON SCHEMA public TO app});
$node->sql('SELECT paxos_replicate_database()');
$node->sql($_, user => 'app')
  for 'CREATE TABLE t (id int PRIMARY KEY)', 'INSERT INTO t VALUES (42)',
  q{CREATE FUNCTION f() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT id FROM public.t'};
$c->add_newcomer('second', cut => -1);
$c->same_everywhere(q{SELECT nspacl FROM pg_namespace WHERE nspname = 'public'}, 'the privileges are equal');
$_->fails('SELECT public.f()', '42501', qr/schema public/, 'the schema is closed on node ' . $_->id, user => 'outsider')
  for $c->nodes;
is($node->try('CREATE TABLE u (id int PRIMARY KEY)', user => 'app')->{err}, '', 'the grantee can still create tables');
my ($empty) = PaxosCluster->new(nodes => 1)->nodes;
$empty->sql('SELECT paxos_replicate_database()');
is($empty->sql('SELECT count(*) FROM paxos.objects'), 0, 'with the initial privileges, there is nothing to convert');

$c = PaxosCluster->new(nodes => 1, extension => 0);
$c->node(1)->sql('DROP SCHEMA public; CREATE SCHEMA public AUTHORIZATION pg_database_owner');
$c->node(1)->create_extension;
$c->form;
$c->node(1)->sql('SELECT paxos_replicate_database()');
is($c->add_newcomer('second', cut => -1)->sql(q{SELECT has_schema_privilege('public', 'public', 'USAGE')}), 'f', 'a schema public that was created again');

my ($renamed) = PaxosCluster->new(nodes => 1)->nodes;
$renamed->sql('ALTER SCHEMA public RENAME TO app; SELECT app.paxos_replicate_database()');
is($renamed->sql('SELECT count(*) FROM paxos.objects'), 1, 'a renamed one is converted');
done_testing;
