# A replicated role gives nothing to those who could act as a local role of its name, on a node that was down or joins
# later.  And no ordinary role gets a local superuser renamed (src/features/roles/apply.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE manager LOGIN CREATEROLE');
sub locally { my ($n, $sql, @options) = @_; return $n->sql($sql, database => 'template1', options => '-c paxos.ddl=tables', @options); }

sub members
{
	my ($n, $role) = @_;
	return $n->sql("SELECT string_agg(member::regrole::text, ' ' ORDER BY member::regrole::text) FROM pg_auth_members WHERE roleid = '$role'::regrole");
}

my $squat = <<'END';
CREATE ROLE mole LOGIN; CREATE ROLE grouped ROLE mole; CREATE ROLE definer; CREATE ROLE chief ROLE mole;
CREATE FUNCTION is_super() RETURNS bool SECURITY DEFINER RETURN (SELECT rolsuper FROM pg_roles WHERE rolname = current_user);
ALTER FUNCTION is_super OWNER TO definer;
CREATE ROLE known; CREATE ROLE team ROLE known, mole;
END

sub gains_nothing
{
	my ($n, $when) = @_;
	is(members($n, 'grouped') . members($n, 'chief'), '', "$when: the members of a local role are not promoted");
	is(locally($n, 'SELECT is_super()', user => 'mole'), 'f', "$when: nor are its functions");
	is(members($n, 'team'), 'known', "$when: a role that is taken over keeps the members that it has on the origin");
	return;
}

# ---- a node that is down ----

locally($n3, "$squat CREATE ROLE visited ROLE mole");
$n1->fails('CREATE ROLE definer SUPERUSER', '55000', qr/"definer" with members, objects or privileges/, 'a node that is up objects');
locally($_, 'CREATE ROLE known; CREATE ROLE team ROLE known; CREATE ROLE chief SUPERUSER') for $n1, $n2;

my $mole = $n3->session(user => 'mole');
$mole->query('SET ROLE visited');
locally($n3, 'REVOKE visited FROM mole');
$n1->sql('CREATE ROLE visited SUPERUSER');
$c->await_equal;
like($mole->query('SELECT count(*) FROM pg_authid'), qr/42501/, 'a session of the local role is not promoted');
$mole->close;

$n3->stop;
$n1->sql('CREATE ROLE grouped CREATEDB IN ROLE pg_read_all_data; CREATE ROLE definer SUPERUSER; ALTER ROLE team; ALTER ROLE chief');
$n3->start;
$c->await_equal;
gains_nothing($n3, 'from the log');
like($n3->log_since(0), qr/role "team" was revoked from role "mole"/, 'with a warning');

locally($n3, 'GRANT team TO mole');
PaxosSchema::resync($c, $n3);
is(members($n3, 'team'), 'known mole', 'a snapshot leaves local grants of a role that was replicated already');
locally($n3, 'REVOKE team FROM mole');    # a node that joins can get its snapshot from this one

# ---- a local superuser ----

locally($n3, 'CREATE ROLE dba SUPERUSER LOGIN');
$n3->stop;
$n1->sql('CREATE ROLE dba', user => 'manager');
$n3->start;
$n3->poll_sql(q{SET paxos.read_consistency = local; SELECT count(*) FROM paxos.alarms WHERE alarm = 'stuck'}, 1);
like($n3->log_since(0), qr/local superuser "dba" blocks replication/, 'the node waits for its administrator');
is(locally($n3, 'SHOW is_superuser', user => 'dba'), 'on', 'who can still log in');
locally($n3, 'ALTER ROLE dba RENAME TO dba3');
$c->await_equal;
is($n3->sql(q{SELECT rolsuper FROM pg_roles WHERE rolname = 'dba'}), 'f', 'and goes on after a rename');

# ---- a node that joins ----

my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
locally($n4, $squat);
$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four')");
$n4->poll_sql('SELECT can_write FROM paxos_health()');
gains_nothing($n4, 'on joining');

done_testing;
