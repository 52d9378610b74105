# Statements about roles reach all nodes from any database of a server.  What stays on one server raises a warning.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, database => 'app');
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;

sub elsewhere
{
	my ($node, $sql) = @_;
	return $node->try($sql, database => 'postgres')->{err};
}

sub program
{
	my ($node, $name, @arguments) = @_;
	local @ENV{qw(PGHOST PGPORT PGUSER)} = map { $node->conninfo =~ /\b$_=(\S+)/ } qw(host port user);
	$node->run($name, $name, @arguments);
	return;
}

# For each node, what the query returns.
sub on_all
{
	my ($query) = @_;
	return join '|', map { $_->sql($query) } $c->alive;
}

is(elsewhere($n1, 'CREATE ROLE early; CREATE DATABASE before'), '', 'nothing is said while the database is not replicated');
is(on_all(q{SELECT to_regrole('early')}), 'early||', '... and roles are local');
$n1->sql('SELECT paxos_replicate_database()');

program($n2, 'createuser', '--createrole', 'admin');
program($n3, 'createuser', '--role=pg_monitor', 'web');
is(on_all(q{SELECT rolcanlogin AND pg_has_role(oid, 'pg_monitor', 'member') FROM pg_roles WHERE rolname = 'web'}), 't|t|t', 'createuser');

is(elsewhere($n1, "SET SESSION AUTHORIZATION web; SET password_encryption = md5; ALTER ROLE CURRENT_USER PASSWORD 'new';") =~ s/^WARNING.*MD5.*//sr,
	'', 'a role changes its own password');
is(on_all(q{SELECT rolpassword = 'md5' || md5('newweb') FROM pg_authid WHERE rolname = 'web'}), 't|t|t', '... with the settings of its session');
elsewhere($n2, q{SET TimeZone = 'Asia/Tokyo'; SET DateStyle = dmy; ALTER ROLE web VALID UNTIL '01/02/2099 09:00'});
is(on_all(q{SELECT rolvaliduntil = '2099-02-01 00:00Z' FROM pg_roles WHERE rolname = 'web'}), 't|t|t', '... which also apply to a date');
elsewhere($n3, q{ALTER DATABASE app SET work_mem = '5MB'; ALTER DATABASE postgres SET work_mem = '6MB'});
is(on_all('SHOW work_mem'), '5MB|5MB|5MB', 'a setting of the replicated database');
is(on_all(q{SELECT count(*) FROM pg_db_role_setting WHERE 'work_mem=6MB' = ANY (setconfig)}), '0|0|1', '... and not one of another');

like(elsewhere($n1, 'SET SESSION AUTHORIZATION web; ALTER ROLE web SUPERUSER'), qr/ERROR:  42501/, 'the statement has the privileges of its session');
like(elsewhere($n1, 'SET ROLE web; CREATE ROLE other'), qr/ERROR:  42501/, '... also after SET ROLE');
like(elsewhere($n1, 'SET ROLE admin; CREATE ROLE boss SUPERUSER'), qr/ERROR:  42501/, '... and no more');
is(scalar(() = elsewhere($n1, 'DROP ROLE IF EXISTS nobody') =~ /NOTICE: .*"nobody" does not exist/g), 1, 'a notice reaches the client once');
like(elsewhere($n1, 'BEGIN READ ONLY; DROP ROLE web'), qr/ERROR:  25006/, 'a read-only transaction changes nothing');

my $holder = $n2->session;
$holder->query('BEGIN; ALTER ROLE web CONNECTION LIMIT 1');
like(elsewhere($n1, q{SET statement_timeout = '1s'; ALTER ROLE web CONNECTION LIMIT 2}), qr/ERROR:  57014/, 'a statement that waits can be canceled');
$holder->query('ROLLBACK');
is(on_all(q{SELECT rolconnlimit FROM pg_roles WHERE rolname = 'web'}), '-1|-1|-1', '... and then has no effect');

program($n1, 'dropuser', 'web');
is(on_all(q{SELECT to_regrole('web')}), '||', 'dropuser');

like(elsewhere($n1, 'BEGIN; CREATE ROLE here; CREATE TABLE t (); COMMIT'), qr/0A000: CREATE ROLE would take effect on this node only.*HINT: .*"app"/s,
	'a transaction that changes more fails');
is(elsewhere($n1, 'SET paxos.ddl = tables; CREATE ROLE meant; CREATE DATABASE meant'), '', 'paxos.ddl = tables does not');
like(elsewhere($n1, 'ALTER ROLE meant LOGIN'), qr/0A000.*"meant" is not replicated/s, 'a local role needs that, too');
is(on_all(q{SELECT count(*) FROM pg_roles WHERE rolname IN ('here', 'meant')}), '1|0|0', 'other nodes have neither');

$n1->sql('GRANT TEMP ON DATABASE app TO early');
like(elsewhere($n2, 'DROP OWNED BY early'), qr/0A000: .*privileges of database "app" would change/, 'DROP OWNED fails if it changes the replicated database');
$n1->sql('REVOKE TEMP ON DATABASE app FROM early');
is(elsewhere($n2, 'DROP OWNED BY early'), '', '... and only then');

like($n1->try('CREATE DATABASE one')->{err}, qr/WARNING: .*"one" is created on this node only/, 'CREATE DATABASE warns');
like(elsewhere($n1, 'CREATE DATABASE two'), qr/WARNING: .*"two" is created on this node only/, '... in any database');

$_->stop for $n2, $n3;
like(elsewhere($n1, q{SET paxos.statement_timeout = '1s'; CREATE ROLE late}), qr/ERROR:  57P03/, 'without a majority, the statement fails');
unlike(elsewhere($n1, 'ALTER ROLE CURRENT_USER CONNECTION LIMIT -1'), qr/ERROR/, '... unless it is about the administrator');

done_testing();
