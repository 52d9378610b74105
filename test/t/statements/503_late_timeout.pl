# A statement timeout that expires after the last check for interrupts of its statement does not cancel the next one.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;

# CALL does not check for interrupts during or after this procedure.
$node->sql("CREATE PROCEDURE digest(text) LANGUAGE internal AS 'md5_text'");
my $s = $node->session;
$s->query("SELECT paxos_kv_put('k', '1'), length(set_config('test.long', repeat('x', 50000000), false))");

# On a busy machine the timeout can also expire in time.
my $answer;
PaxosCluster::poll('a call that outlasts its timeout', sub {
	$answer = $s->query(<<'END');
SET statement_timeout = '20ms';
CALL digest(current_setting('test.long'));
\echo call :SQLSTATE
RESET statement_timeout;
\echo next :SQLSTATE
END
	return $answer =~ /call 00000/;
});
like($answer, qr/next 00000/, 'the next statement is executed');

like($s->query(<<'END'), qr/57014/, 'a timeout survives a COMMIT inside its statement');
SET statement_timeout = '20ms';
DO $$ BEGIN CALL digest(current_setting('test.long')); COMMIT; PERFORM pg_sleep(10); END $$
END

done_testing();
