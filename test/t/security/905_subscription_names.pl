# The names of subscriptions need SELECT, and default privileges for PUBLIC do not open the extension's views.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, extension => 0);
my ($n) = $c->nodes;
my %guest = (user => 'guest');
$n->sql('CREATE ROLE guest LOGIN; CREATE ROLE reader LOGIN; CREATE ROLE deleter LOGIN; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, guest');
$n->create_extension;
$n->sql('ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM PUBLIC, guest');
$c->form;

is( $n->sql(<<~'SQL'), 'kv_versions DELETE, kv_versions INSERT, kv_versions UPDATE', 'PUBLIC may write only through a view that checks its privileges');
	SELECT string_agg(concat(relname, ' ', privilege_type), ', ' ORDER BY relname, privilege_type) FROM pg_class, aclexplode(relacl)
	WHERE relnamespace = 'paxos'::regnamespace AND grantee = 0 AND privilege_type <> 'SELECT'
	SQL
$n->fails(q{INSERT INTO paxos.subscriptions VALUES ('x', 1)}, '42501', qr/permission denied/, 'INSERT into the view', %guest);

$n->sql($_)
  for 'GRANT SELECT, UPDATE ON paxos.subscription TO reader', 'GRANT DELETE, TRUNCATE ON paxos.subscription TO deleter',
  q{INSERT INTO paxos.subscription SELECT 'client-' || i, i FROM generate_series(1, 50) i}, 'ANALYZE paxos.subscription';
sub estimate { my ($condition) = @_; return $n->sql("EXPLAIN SELECT FROM paxos.subscriptions WHERE $condition", %guest) =~ /rows=(\d+)/ ? $1 : 'none' }
is(estimate(q{name >= 'client' AND name < 'clienu'}), estimate(q{name >= 'mailer' AND name < 'mailes'}), 'estimates do not depend on the names');
is(estimate('position > 0'), estimate('position > 100'), '... nor on the positions');

for my $sql ('DELETE FROM paxos.subscription', 'TRUNCATE paxos.subscription')
{
	my $result = $n->try($sql, user => 'deleter');
	is($result->{sqlstate}, '42501', "$sql is refused");
	unlike($result->{err}, qr/client-/, '... without a name');
}
my $ID = '00000000-0000-0000-0000-000000000001';
$n->fails(qq{SELECT paxos_update_if('paxos.subscription', '{"name": "client-1"}', '{"position": 7}', '{}', '$ID')},
	'42501', qr/must be owner.*client-1/s, 'a role with SELECT sees the name', user => 'reader');
unlike($n->sql("SELECT * FROM paxos_outcome('$ID')", %guest), qr/client-/, '... and a role that knows the request ID does not');

$n->sql('CREATE VIEW v AS SELECT 1; GRANT ALL ON v TO guest');
my $holder = $n->session;
$holder->query('BEGIN; LOCK TABLE v');
$n->fails(q{SET statement_timeout = '10s'; BEGIN; LOCK TABLE v IN SHARE MODE NOWAIT}, '55P03', qr/could not obtain lock/, 'the check of a view observes NOWAIT', %guest);
done_testing();
