# CREATE TRIGGER on a consensus table makes its function a replicated object.
# Guards need_function() in src/features/ddl/origin/trigger.c, and paxos_object_adopt_function() in src/features/ddl/origin/object.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$c->await_followers;
my %app = (user => 'app');
my $setup = 'CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE SCHEMA lib; GRANT USAGE ON SCHEMA lib TO app';
$_->sql($setup) for $c->nodes;

sub sets { my ($name, $value, $clauses) = @_; return "CREATE OR REPLACE FUNCTION $name() RETURNS trigger LANGUAGE plpgsql " . ($clauses // '') . " AS 'BEGIN NEW.v := $value; RETURN NEW; END'"; }
sub table { my ($name) = @_; return "CREATE TABLE $name (id serial PRIMARY KEY, v int) USING paxos"; }
sub trigger { my ($table, $function) = @_; return "CREATE TRIGGER g BEFORE INSERT ON $table FOR EACH ROW EXECUTE FUNCTION $function()"; }
sub everywhere { my ($sql) = @_; return join ' ', map { $_->sql_after_barrier($sql) } $c->alive; }
sub stored { my ($table) = @_; return everywhere("INSERT INTO $table DEFAULT VALUES RETURNING v"); }
sub replicated { my ($name) = @_; return everywhere("SELECT count(*) FROM paxos.objects WHERE identity LIKE '%.$name()'"); }

# ---- later changes reach all nodes ----
$n1->sql($_, %app) for table('plain'), sets('plain', 1), trigger('plain', 'plain');
$n2->sql(sets('plain', 2), %app);
is(stored('plain'), '2 2 2', 'CREATE OR REPLACE through another node');
$n3->sql('ALTER FUNCTION plain() RENAME TO renamed', %app);
is(replicated('renamed'), '1 1 1', 'ALTER');
$n2->sql('DROP FUNCTION renamed() CASCADE', %app);
is(everywhere(q{SELECT to_regproc('renamed') IS NULL, count(*) FROM pg_trigger WHERE tgname = 'g'}), 't|0 t|0 t|0', 'DROP');

# ---- variants ----
my %variants = (
	in_block => [ sets('in_block', 0), join('; ', 'BEGIN', table('in_block'), trigger('in_block', 'in_block'), sets('in_block', 1), 'COMMIT') ],
	at_once => [ join('; ', 'BEGIN', 'SET LOCAL paxos.local_writes = allow', table('at_once'), sets('at_once', 1), trigger('at_once', 'at_once'), 'COMMIT') ],
	in_do => [ table('in_do'), sets('in_do', 1), 'DO $$ BEGIN ' . trigger('in_do', 'in_do') . '; END $$' ],
	parted => [
		'SET default_table_access_method = paxos; CREATE TABLE parted (id serial PRIMARY KEY, v int) PARTITION BY RANGE (id)',
		sets('parted', 1), trigger('parted', 'parted'), 'CREATE TABLE part PARTITION OF parted DEFAULT' ]);
for my $name (sort keys %variants)
{
	$n1->sql($_, %app) for @{ $variants{$name} };
	is(stored($name), '1 1 1', "$name: the trigger fires");
	$n3->sql(sets($name, 2), %app);
	is(stored($name), '2 2 2', "$name: and its function is replaced");
}
$n1->sql($_, %app) for sets('late', 1), 'CREATE CONSTRAINT TRIGGER late AFTER INSERT ON plain INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION late()';
is(replicated('late'), '1 1 1', 'a constraint trigger');

$n1->sql($_, %app) for table('shared'), sets('shared', 1), 'CREATE TABLE mine (v int)', trigger('mine', 'shared');
is(replicated('shared'), '0 0 0', 'the function of a local table stays local');
$n1->sql(trigger('shared', 'shared'), %app);
$n2->sql(sets('shared', 2), %app);
is(stored('shared') . ' ' . $n1->sql('INSERT INTO mine DEFAULT VALUES RETURNING v'), '2 2 2 2', 'until a consensus table shares it');

$n1->sql(sets('lib.of_admin', 1));
$n1->sql($_, %app) for table('of_admin'), trigger('of_admin', 'lib.of_admin');
$n2->sql(sets('lib.of_admin', 2));
is(stored('of_admin'), '2 2 2', "a superuser's function, in a schema in which the issuer cannot create one");

$n1->sql($_, %app) for table('granted'), sets('granted', 1), 'REVOKE ALL ON FUNCTION granted() FROM PUBLIC', 'GRANT ALL ON FUNCTION granted() TO other', trigger('granted', 'granted');
is(everywhere(q{SELECT proacl FROM pg_proc WHERE proname = 'granted'}), join(' ', ('{app=X/app,other=X/app}') x 3), 'the privileges go along');

$_->sql(sets('copied', 1), %app) for $c->nodes;
$n1->sql($_, %app) for table('copied'), 'REVOKE ALL ON FUNCTION copied() FROM PUBLIC', trigger('copied', 'copied');
is(everywhere(q{SELECT proacl FROM pg_proc WHERE proname = 'copied'}), join(' ', ('{app=X/app}') x 3), 'also to nodes that have the function');

$n1->sql($_, %app) for 'CREATE TABLE converted (id serial PRIMARY KEY, v int)', sets('converted', 1), trigger('converted', 'converted');
$n1->fails('ALTER TABLE converted SET ACCESS METHOD paxos', '0A000', qr/a trigger/, 'a conversion brings no trigger with a local function', %app);

# ---- nothing is replicated by a statement that fails ----
$n1->sql($_, %app) for table('t'), sets('f', 1);
$n1->sql('BEGIN; ' . trigger('t', 'f') . '; ROLLBACK', %app);
$n1->fails(trigger('t', 'f'), '42501', qr/permission denied/, 'a role without the privilege TRIGGER', user => 'other');
$n3->sql(sets('f', 3), %app);
$n1->fails(trigger('t', 'f'), '55000', qr/node3.*local function.*f\(\) blocks replication/, 'another function of that name on a member', %app);
is(replicated('f'), '0 0 0', 'neither these nor a ROLLBACK replicate the function');

# ---- a node that is down ----
$n3->stop;
$n1->sql($_, %app) for trigger('t', 'f'), sets('f', 2);
$n3->start;
$c->await_equal;
is(stored('t'), '2 2 2', 'a node that was down gets the function, in place of its own');

$_->sql(sets('missed', 1), %app) for $c->nodes;
$c->misses_the_log($n3, sub {
	$c->await_followers;
	$n1->sql($_, %app) for table('missed'), trigger('missed', 'missed'), sets('missed', 2);
});
is(stored('missed'), '2 2 2', 'also from a snapshot');

# ---- a node that joins ----
$c->cut_logs(5, $c->nodes);
my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$n4->sql($setup);
$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'node4')");
$n4->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
$c->await_equal;
$n4->sql(sets('f', 4), %app);
is(stored('t'), '4 4 4 4', 'a node that has joined can replace it');

done_testing;
