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

# ---- the lease of advisory locks
$node->sql(q{ALTER SYSTEM SET paxos.advisory_locks = cluster; ALTER SYSTEM SET autovacuum_naptime = 1; SELECT pg_reload_conf()});
$node->sql(<<'END', %alice);
CREATE FUNCTION lock_for_a_day(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
$$BEGIN PERFORM set_config('paxos.session_ttl', '1d', true), pg_advisory_xact_lock(77); RETURN $1; END$$;
CREATE TABLE analyzed (a int) USING heap;
INSERT INTO analyzed SELECT generate_series(1, 100);
CREATE INDEX ON analyzed (lock_for_a_day(a));
INSERT INTO analyzed SELECT generate_series(1, 100)
END
$node->poll_sql(q{SELECT last_autoanalyze IS NOT NULL FROM pg_stat_user_tables WHERE relname = 'analyzed'});
unlike($node->log_since(0), qr/invalid role OID/, 'autovacuum can take an advisory lock');
$admin = $node->session;
$admin->query('ANALYZE analyzed; SELECT pg_advisory_lock(1)');
is($node->sql("SELECT ttl_ms * interval '1 ms' = current_setting('paxos.session_ttl')::interval FROM paxos.session WHERE label = 'advisory locks of process $admin->{pid}'"),
	't', "maintenance does not choose the time to live of the connection's locks");
$admin->close;

# ---- leaving
$node->sql('GRANT EXECUTE ON FUNCTION paxos_leave_cluster TO alice');
is($node->try('SELECT paxos_leave_cluster(force => true)', %alice)->{err}, '', 'EXECUTE is enough to leave the cluster');
$node->sql('DROP EXTENSION paxos_ext CASCADE');
PaxosCluster::poll('a database without the extension has the errors of PostgreSQL',
	sub { $node->try('TABLE missing')->{sqlstate} eq '42P01' });

done_testing();
