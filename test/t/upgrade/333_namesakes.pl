# The update does not leave an ordinary role's overloads of our functions in schema paxos (src/sql/1.2/97-namesakes.sql), nor
# what else that role has slipped into the scripts (96-captured-names.sql, 11-access-method.sql).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

plan skip_all => 'needs the build of version 1.1' unless $ENV{PAXOS_RELEASED_BINDIR};
my $c = PaxosCluster->new(nodes => 1, builds => [ $ENV{PAXOS_RELEASED_BINDIR} ]);
my $node = $c->await_leader;
$node->sql('CREATE ROLE app LOGIN; GRANT ALL ON SCHEMA paxos TO app');
$node->sql(<<'SQL', user => 'app');
CREATE FUNCTION paxos.setval(text, int, text) RETURNS bigint RETURN 0;
CREATE DOMAIN paxos.snapshot_read AS int;
CREATE TYPE paxos.transfer AS RANGE (subtype = int);
CREATE TABLE paxos.notes ();
CREATE FUNCTION paxos.harmless() RETURNS int RETURN 1;
SQL
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; INSERT INTO t VALUES (1); CREATE TABLE own (id int)');
$node->stop;
$node->run_build(undef);
$node->start;

# The update at the start fails, and is tried again until it succeeds.
ok(PaxosCluster::poll('the reason', sub { $node->log_since(0) =~ /DETAIL: .*function paxos.setval/ }), 'the log says why');
$node->fails($_, '55000', qr/version 1\.1 of extension "paxos_ext" is too old.*ALTER EXTENSION/s, "meanwhile: $_")
  for 'TABLE t', 'INSERT INTO t VALUES (2)', 'BEGIN; UPDATE t SET id = 2', 'DROP TABLE t', q{SELECT paxos_kv_put('a', '1')}, 'SELECT pg_advisory_lock(1)', 'TABLE paxos.log';
is($node->sql('INSERT INTO own VALUES (1); TABLE own'), 1, 'a local table works');

my $update = 'ALTER EXTENSION paxos_ext UPDATE';
$node->fails($update, '55000', qr/: function paxos.setval\(text,integer,text\), type paxos.snapshot_read,/, 'the update names them');
$node->sql('ALTER FUNCTION paxos.setval(text, int, text) SET SCHEMA public; DROP DOMAIN paxos.snapshot_read');
$node->sql('ALTER TYPE paxos.transfer SET SCHEMA public');
$node->fails($update, '55000', qr/: function paxos.transfer/, '... and the constructors that a range type leaves behind');
$node->sql('DROP TYPE public.transfer');
$c->await_leader;
is($node->sql('TABLE t'), 1, 'the node starts by itself when they are gone');
is($node->sql('SELECT paxos.harmless()'), 1, 'an object with another name stays');

my $locker = $node->session(user => 'app');
$locker->query('BEGIN; LOCK paxos.notes');
$node->fails(q{SET lock_timeout = '2s'; TABLE paxos.notes}, '55P03', qr/lock timeout/, 'a table there is not taken for an internal one');

($node) = PaxosCluster->new(nodes => 1, extension => 0, builds => [ $ENV{PAXOS_RELEASED_BINDIR} ])->nodes;
my $with_paxos = q{CREATE EXTENSION paxos_ext VERSION '1.0'; SET default_table_access_method = paxos; ALTER EXTENSION paxos_ext UPDATE TO '1.1'};
my $methods = q{SELECT DISTINCT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE c.oid IN ('paxos.change'::regclass, 'paxos.recorded'::regclass)};
is($node->sql("$with_paxos; $methods"), 'paxos', 'version 1.1 gives internal tables the default access method');

# As if the target schema had been exchanged while the script ran.
$node->sql(<<'SQL');
CREATE ROLE app;
CREATE FUNCTION captured() RETURNS bigint RETURN 1;
ALTER FUNCTION captured OWNER TO app;
UPDATE pg_depend SET refobjid = 'captured'::regproc WHERE refobjid = 'paxos_position'::regproc AND classid = 'pg_attrdef'::regclass;
SQL
$node->stop;
$node->run_build(undef);
$node->start;
$node->fails($update, '55000', qr/They use function public.captured/, "a default that uses an ordinary role's function stops the update");
$node->sql(q{UPDATE pg_depend SET refobjid = 'paxos_position'::regproc WHERE refobjid = 'captured'::regproc});
ok($node->poll_sql($methods, 'heap'), 'the update repairs the access method');
is($node->sql("DROP EXTENSION paxos_ext; $with_paxos; $methods"), 'heap', '... which the library now chooses itself');
done_testing;
