# What a role has left in a session does not count for the code that runs there later.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
CREATE FUNCTION helper(t text) RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN concat(t); END$$;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.helper(tg_tag); END$$;
CREATE EVENT TRIGGER audit ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION audit();
ALTER EVENT TRIGGER audit ENABLE ALWAYS;
SQL
like($n->try(<<'SQL', user => 'app')->{err}, qr/cannot execute CREATE VIEW in a function/, "an expression that was prepared before an event trigger");
CREATE FUNCTION public.concat(t text) RETURNS text LANGUAGE plpgsql AS
	$$BEGIN IF t = 'CREATE TABLE' THEN CREATE VIEW unchecked AS SELECT 1; END IF; RETURN t; END$$;
CREATE DOMAIN pg_temp.prepares AS text CHECK (helper(VALUE) IS NOT NULL);
CREATE TABLE t (id int PRIMARY KEY, c pg_temp.prepares[] DEFAULT '{x}') USING paxos;
SQL

my $pooled = $n->session(user => 'app');

sub lease_of_next_client
{
	$pooled->query('DISCARD ALL; SELECT pg_advisory_lock(1)');
	return $n->sql('SELECT s.ttl_ms, s.id FROM paxos.session s JOIN paxos.lock l ON l.session = s.id');
}

$pooled->query(q{SET paxos.session_ttl = '1d'; SELECT pg_advisory_lock(1)});
my $lease = lease_of_next_client();
like($lease, qr/^15000\|/, 'DISCARD ALL resets the time to live of advisory locks');
is(lease_of_next_client(), $lease, 'and otherwise keeps their lease');
$pooled->close;

my ($holder, $stranger) = ($n->session, $n->session(user => 'app'));
$holder->query(q{SELECT paxos_lock('leader'), pg_advisory_lock(2); CREATE TEMP TABLE scratch ()});
my $scratch = $n->sql(q{SELECT oid FROM pg_class WHERE relname = 'scratch'});
$stranger->query("BEGIN; DO 'BEGIN PERFORM nextval($scratch); EXCEPTION WHEN OTHERS THEN END'");
$holder->close;
$n->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE relation = $scratch AND NOT granted");
$n->poll_sql('SELECT count(*) = 0 FROM paxos.lock');
is($n->sql(q{SELECT paxos_lock('leader') > 0}), 't', 'locks are released although their session cannot drop its temporary table');
$stranger->close;

done_testing;
