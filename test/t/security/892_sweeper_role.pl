# A sweeper connects as a superuser, but the owner of the table counts as the role that has logged in
# (become_owner() in leases/sweeper.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO bob; GRANT INSERT, REFERENCES ON paxos.session TO bob');
$n->sql(<<'SQL', user => 'bob');
CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql
	AS 'BEGIN PERFORM pg_advisory_xact_lock(1); PERFORM pg_sleep(5); RETURN NULL; END';
SQL
$n->sql($_, user => 'bob')
  for 'CREATE TABLE t (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
  'CREATE TRIGGER wait AFTER DELETE ON t EXECUTE FUNCTION wait()',
  q{SELECT paxos_session_open('1h', session => 1)}, 'INSERT INTO t VALUES (1)', 'SELECT paxos_session_close(1)';

my $role = PaxosCluster::poll('the trigger has its lock', sub { $n->sql('SELECT role FROM paxos.locks') });
is($role, 'bob', "the lease of a trigger's advisory lock belongs to the owner of the table");
ok($n->poll_sql('SELECT count(*) FROM t', 0), 'and the rows are deleted');
done_testing;
