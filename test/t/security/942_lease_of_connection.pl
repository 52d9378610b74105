# Code that runs as another role gets no lasting power over the lease of the connection, and maintenance gets none at all.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
my %alice = (user => 'alice');
$node->sql('CREATE ROLE alice LOGIN; GRANT CREATE ON SCHEMA public TO alice');
$node->sql('GRANT SELECT, INSERT ON paxos.session, paxos.lock TO alice');
$node->sql(<<'END', %alice);
CREATE FUNCTION lease() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS 'SELECT public.paxos_session()';
CREATE MATERIALIZED VIEW opens USING heap AS SELECT paxos_session() WITH NO DATA;
CREATE MATERIALIZED VIEW closes USING heap AS SELECT paxos_session_close() WITH NO DATA;
CREATE MATERIALIZED VIEW locks USING heap AS SELECT paxos_lock('forged') WITH NO DATA;
CREATE MATERIALIZED VIEW unlocks USING heap AS SELECT paxos_unlock(token) FROM paxos.locks WITH NO DATA;
END

# ---- a SECURITY DEFINER function opens the lease for its caller
my $admin = $node->session;
my $lease = $admin->query('SELECT lease()');
my $token = $admin->query(q{SELECT paxos_lock('admin')});
$node->fails("SELECT paxos_unlock($token)", '42501', qr/permission denied for session/, "its owner cannot release the caller's locks", %alice);
$node->fails("SELECT paxos_session_close($lease)", '42501', qr/permission denied for session/, 'nor terminate the caller', %alice);
is($node->sql("SELECT paxos_holds($token)"), 't', 'the lock is held');
$node->sql("SELECT paxos_session_close($lease)");

# ---- maintenance
$admin = $node->session;
like($admin->query('REFRESH MATERIALIZED VIEW opens'), qr/42501.*security-restricted/, 'maintenance does not open the lease');
$token = $admin->query(q{SELECT paxos_lock('admin')});
like($admin->query("REFRESH MATERIALIZED VIEW $_"), qr/42501/, "nor use it: $_") for qw(locks unlocks closes);
is($node->sql("SELECT paxos_holds($token)"), 't', 'the lock is held');
is($node->try('SELECT paxos_session(); REFRESH MATERIALIZED VIEW opens', %alice)->{err}, '', "the owner's own lease can be used");
done_testing();
