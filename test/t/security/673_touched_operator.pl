# Dropping an operator updates its commutator.  A snapshot does not take that local operator for one that it has created.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my %other = (user => 'other');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'END');
CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO other;
CREATE FUNCTION meant(anyelement, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT false';
CREATE OPERATOR === (FUNCTION = meant, LEFTARG = anyelement, RIGHTARG = anyelement);
END
$n1->sql('CREATE OPERATOR ~~~ (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int)', %other);
$c->await_equal;
$n3->sql(<<'END', %other);
SET paxos.ddl = tables;
CREATE FUNCTION planted(int, int) RETURNS bool RETURN true;
CREATE OPERATOR === (FUNCTION = planted, LEFTARG = int, RIGHTARG = int);
END

# DDL refuses to link a local operator to a replicated one, but a snapshot must not rely on that.
$n3->sql(<<'END');
SET paxos.ddl = tables;
UPDATE pg_operator SET oprcom = '~~~(int,int)'::regoperator WHERE oid = '===(int,int)'::regoperator;
UPDATE pg_operator SET oprcom = '===(int,int)'::regoperator WHERE oid = '~~~(int,int)'::regoperator;
END

my $applied = $n3->sql('SELECT applied FROM paxos.status');
$n3->stop;
$n1->sql('DROP OPERATOR ~~~ (int, int)', %other);
$n1->sql('CREATE VIEW v AS SELECT 1 === 1 AS planted');
$n1->fill_log(100);
$c->cut_logs($applied, $n1, $n2);
$n3->start;
$n3->poll_sql(q{SELECT state = 'loaded' OR last_error ~ 'belongs to role' FROM paxos.snapshot_progress});
like(join('', $n3->log_since(0)), qr/operator public\.===\(integer,integer\) of this node belongs to role "other"/, 'the node objects')
  and $n3->sql('SET paxos.ddl = tables; SET paxos.read_consistency = local; DROP OPERATOR === (int, int)');
$n3->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
is($n3->sql('SELECT planted FROM v'), 'f', 'the view has the right operator');

done_testing;
