# A replicated database gets the cluster's owner even with --no-roles (src/bin/paxosctl/roles.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($n1, $n2) = $c->nodes;
psql($n1, 'postgres', 'CREATE ROLE owner; CREATE DATABASE app OWNER owner');
ctl_ok($n1, ['init', @here, qw(-d app --restart)], 'init');
psql($n1, 'app', 'SELECT paxos_replicate_database()');
psql($n2, 'postgres', 'CREATE DATABASE app');
psql($n2, 'app', 'CREATE SCHEMA dba AUTHORIZATION pg_database_owner; CREATE TABLE dba.pay (); GRANT SELECT ON dba.pay TO pg_database_owner');

my @join = ('join', @here, qw(--restart --no-roles));
my $token = invite($n1);
ctl_fails($n2, \@join, 1, qr/would get them: .*dba\.pay/, 'a privilege of pg_database_owner', input => $token);
psql($n2, 'app', 'REVOKE ALL ON dba.pay FROM pg_database_owner');
ctl_fails($n2, \@join, 1, qr/would get them: schema dba\./, 'its schema with a local table', input => $token);
psql($n2, 'app', 'ALTER SCHEMA dba OWNER TO postgres');
ctl_ok($n2, \@join, 'the server joins once it has neither', input => $token);

psql($n1, 'postgres', q{CREATE ROLE paxos_invitation_x LOGIN VALID UNTIL '2020-01-01'; COMMENT ON ROLE paxos_invitation_x IS 'hello'});
ctl_ok($n1, ['invite'], 'a role that is only named like an invitation does not prevent one');

done_testing;
