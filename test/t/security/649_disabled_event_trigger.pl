# An event trigger that is disabled during a statement does not run as another role than the issuer (src/features/gate/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE ROLE guest LOGIN; SELECT paxos_replicate_database(); ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest');
$n->sql(<<"SQL") for qw(first second);
CREATE FUNCTION $_() RETURNS event_trigger LANGUAGE plpgsql SET paxos.advisory_locks = local
AS \$\$BEGIN PERFORM pg_advisory_xact_lock(1); RAISE INFO '$_ runs as %', current_user; END\$\$;
CREATE EVENT TRIGGER $_ ON ddl_command_start WHEN TAG IN ('ALTER DEFAULT PRIVILEGES') EXECUTE FUNCTION $_();
ALTER EVENT TRIGGER $_ ENABLE ALWAYS;
SQL
my $holder = $n->session;
my $guest = $n->session(user => 'guest');
$holder->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
$guest->ask('DROP OWNED BY guest');
$n->poll_sql("SELECT wait_event = 'advisory' FROM pg_stat_activity WHERE pid = $guest->{pid}");
$n->sql('ALTER EVENT TRIGGER second DISABLE');
$holder->close;
my $answer = $guest->answer;
like($answer, qr/first runs as guest/, 'the first runs as the issuer');
unlike($answer, qr/runs as postgres/, 'the second does not run as a superuser');
$guest->close;

done_testing;
