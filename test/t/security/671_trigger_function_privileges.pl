# A superuser creates the local function of a trigger on the other nodes.  Its default privileges do not apply.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

$_->sql(<<'END') for $c->nodes;
CREATE ROLE app LOGIN; CREATE ROLE other; GRANT CREATE ON SCHEMA public TO app;
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO other;
END
$n1->sql(<<'END', user => 'app');
CREATE TABLE t (id int PRIMARY KEY) USING paxos;
CREATE FUNCTION audit() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
REVOKE ALL ON FUNCTION audit() FROM PUBLIC;
CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit();
END
is($n2->sql_after_barrier(q{SELECT proacl FROM pg_proc WHERE proname = 'audit'}), '{app=X/app}', 'only its owner can use the function');

done_testing;
