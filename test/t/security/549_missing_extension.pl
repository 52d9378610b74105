# A node that lacks an extension must not bind a definition to another role's overload of its function
# (src/apply/needed_extension.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql(q{CREATE FUNCTION digest(varchar, text) RETURNS bytea RETURN bytea 'guest'; CREATE FUNCTION unaccent(varchar) RETURNS text RETURN 'guest'}, user => 'guest');
$c->await_equal;

sub await_complaint
{
	my ($extension, $since) = @_;
	PaxosCluster::poll("the node waits for $extension", sub { $n3->log_since($since) =~ /extension "$extension" does not exist in schema "public" on this node/ });
	return;
}

$n3->stop;
$c->await_leader;
$n1->sql($_) for 'CREATE EXTENSION pgcrypto', q{CREATE FUNCTION token(t text) RETURNS bytea SECURITY DEFINER RETURN public.digest(t, 'md5'::text)};
my $since = $n3->log_size;
$n3->start;
await_complaint('pgcrypto', $since);
is($n3->sql(q{SET paxos.read_consistency = local; SELECT to_regproc('token')}), '', 'a node that has missed CREATE EXTENSION stops at a definition that uses it');
$n3->sql('SET paxos.ddl = tables; CREATE EXTENSION pgcrypto');
$c->await_equal;
is($n3->sql(q{SELECT encode(token('a'), 'hex') = md5('a')}), 't', '... until it has the extension');

# A local function keeps the snapshot from creating it.
$n3->sql('SET paxos.ddl = tables; CREATE FUNCTION unaccent(regdictionary, text) RETURNS int RETURN 1', user => 'guest');
$c->await_equal;
my $applied = $n3->sql('SELECT applied FROM paxos.status');
$n3->stop;
$c->await_leader;
$n1->sql($_) for 'CREATE EXTENSION unaccent', q{CREATE VIEW plain AS SELECT public.unaccent('a'::text)}, q{SELECT paxos_kv_put('k' || i, '1') FROM generate_series(1, 100) i};
$c->cut_logs($applied, $n1, $n2);
$since = $n3->log_size;
$n3->start;
await_complaint('unaccent', $since);
$n3->sql('SET paxos.ddl = tables; DROP FUNCTION unaccent(regdictionary, text)');
$c->await_equal;
is($n3->sql('TABLE plain'), 'a', 'so does a snapshot');

$n1->sql('SET paxos.ddl = tables; CREATE EXTENSION fuzzystrmatch');
$n1->sql(q{CREATE FUNCTION soundex(varchar) RETURNS text RETURN 'guest'}, user => 'guest');
$n1->fails(q{CREATE VIEW sound AS SELECT public.soundex('a'::text)}, '55000', qr/extension "fuzzystrmatch" does not exist/, 'a member that is up objects in advance');

done_testing;
