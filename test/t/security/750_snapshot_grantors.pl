# A privilege that was passed on keeps its grantor on a node that joins, so that REVOKE ... CASCADE removes it there,
# too (src/features/privileges/snapshot.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
$n1->sql('CREATE ROLE holder; CREATE ROLE first; CREATE ROLE second; CREATE ROLE friend; SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE local_holder', database => 'template1', options => '-c paxos.ddl=tables');
$n1->sql(<<'END');
CREATE SCHEMA closed; GRANT USAGE ON SCHEMA closed TO holder;
CREATE TABLE closed.t (id serial); CREATE FUNCTION closed.f() RETURNS int RETURN 1;
CREATE TABLE chain (a int); CREATE VIEW chained_view AS SELECT 1 AS a; CREATE TABLE by_local (a int);
REVOKE ALL ON FUNCTION closed.f FROM PUBLIC;
GRANT SELECT ON closed.t, closed.t_id_seq, chain, chained_view TO holder WITH GRANT OPTION;
GRANT EXECUTE ON FUNCTION closed.f TO holder WITH GRANT OPTION;
GRANT SELECT ON by_local TO local_holder WITH GRANT OPTION;

SET ROLE local_holder; GRANT SELECT ON by_local TO friend;
SET ROLE holder; GRANT SELECT ON closed.t, closed.t_id_seq TO friend; GRANT EXECUTE ON FUNCTION closed.f TO friend;

-- The grant to friend ends up before the option that it rests on.
GRANT SELECT ON chain, chained_view TO first WITH GRANT OPTION;
SET ROLE first; GRANT SELECT ON chain, chained_view TO friend;
SET ROLE holder; GRANT SELECT ON chain, chained_view TO second WITH GRANT OPTION;
SET ROLE second; GRANT SELECT ON chain, chained_view TO first WITH GRANT OPTION;
SET ROLE holder; REVOKE SELECT ON chain, chained_view FROM first;
RESET ROLE; REVOKE USAGE ON SCHEMA closed FROM holder;
END

my $n2 = $c->add_server;
$n2->start;
$n2->create_extension;
$n1->sql("SELECT paxos_add_member('" . $n2->member_conninfo . "', 'two')");
PaxosSchema::await_snapshot($n2, 0);
$c->await_equal;

my %privilege = map { $_ => "has_table_privilege('friend', '$_', 'SELECT')" } qw(closed.t closed.t_id_seq chain chained_view);
$privilege{'closed.f'} = q{has_function_privilege('friend', 'closed.f()', 'EXECUTE')};
is($n2->sql("SELECT $privilege{$_}"), 't', "$_: the privilege has arrived") for sort keys %privilege;
is($n2->sql(q{SELECT has_schema_privilege('holder', 'closed', 'USAGE')}), 'f', 'the grantor has gained nothing');
is($n2->sql(q{SELECT has_table_privilege('friend', 'by_local', 'SELECT')}), 'f', 'what a missing role has granted is left out');

$n1->sql('REVOKE ALL ON closed.t, closed.t_id_seq, chain, chained_view FROM holder CASCADE; REVOKE ALL ON FUNCTION closed.f FROM holder CASCADE');
$c->await_equal;
is(join(' ', map { $n1->sql("SELECT $privilege{$_}") } sort keys %privilege), 'f f f f f', 'CASCADE revokes the privileges');
is($n2->sql("SELECT $privilege{$_}"), 'f', "$_: also on the new node") for sort keys %privilege;

done_testing;
