# A node that lacks an extension must not bind a definition to another role's overload of its function
# (src/features/ddl/bindings/needed_extension.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(keep_extensions_local create_local_extension);
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
keep_extensions_local($c);
$n1->sql(q{CREATE FUNCTION digest(varchar, text) RETURNS bytea RETURN bytea 'guest'; CREATE FUNCTION unaccent(varchar) RETURNS text RETURN 'guest'}, user => 'guest');
$c->await_equal;

sub await_complaint
{
	my ($extension, $since) = @_;
	PaxosCluster::poll("the node waits for $extension", sub { $n3->log_since($since) =~ /extension "$extension" (does not exist|has version \S+) on this node/ });
	return;
}

$n3->stop;
$c->await_leader;
create_local_extension([ $c->alive ], 'pgcrypto');
$n1->sql($_) for q{CREATE FUNCTION token(t text) RETURNS bytea SECURITY DEFINER RETURN public.digest(t, 'md5'::text)};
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
create_local_extension([ $c->alive ], 'unaccent');
$n1->sql(q{CREATE VIEW plain AS SELECT public.unaccent('a'::text)});
$n1->fill_log(100);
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

$n1->sql('GRANT CREATE ON DATABASE ' . $n1->sql('SELECT current_database()') . ' TO guest');
$n1->sql(q{CREATE FUNCTION strict_word_similarity(varchar, varchar) RETURNS real RETURN -1}, user => 'guest');
$c->await_equal;
$n3->sql(q{SET paxos.ddl = tables; CREATE EXTENSION pg_trgm VERSION '1.3'}, user => 'guest');
$since = $n3->log_size;
create_local_extension([ $n1, $n2 ], 'pg_trgm');
$n1->sql($_) for q{CREATE VIEW alike AS SELECT public.strict_word_similarity('a'::text, 'a'::text)};
await_complaint('pg_trgm', $since);
$n3->sql('SET paxos.ddl = tables; ALTER EXTENSION pg_trgm UPDATE', user => 'guest');
$c->await_equal;
is($n3->sql('TABLE alike'), 1, q{a node waits for an update of an ordinary role's older version});

create_local_extension([ $c->alive ], 'citext');
$n1->sql($_) for 'CREATE DOMAIN word AS citext', 'CREATE SCHEMA moved';
is($n1->try('BEGIN; ALTER EXTENSION citext SET SCHEMA moved; ALTER DOMAIN word SET NOT NULL; COMMIT')->{err}, '', 'a transaction can move an extension that it uses');

$c->await_equal;
$n3->sql(q{SET paxos.ddl = tables; CREATE EXTENSION hstore; CREATE FUNCTION lower(varchar) RETURNS text RETURN 'guest'; ALTER EXTENSION hstore ADD FUNCTION public.lower(varchar)}, user => 'guest');
$n1->sql('SET paxos.ddl = tables; DROP EXTENSION fuzzystrmatch');
$_->sql('SET paxos.ddl = tables; CREATE EXTENSION hstore SCHEMA pg_catalog', user => 'guest') for $n1, $n2;
PaxosSchema::resync($c, $n3);
is($n3->sql(q{SELECT pg_catalog.lower('A'::varchar)}), 'a', 'a snapshot does not move what an ordinary role has added to an extension');

done_testing;
