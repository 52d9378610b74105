# Names that PostgreSQL writes in a form that it cannot read, or that a command cannot hold.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql(q{CREATE SCHEMA old; DO $$BEGIN EXECUTE 'CREATE VIEW old."' || current_setting('my.name') || '" AS SELECT 1'; END$$},
	options => "-c my.name=caf\xe9");
is($n->sql('SELECT count(*) FROM paxos_conversion_obstacles()'), 1, 'a name that is invalid in the encoding is an obstacle');
$n->sql($_) for 'DROP SCHEMA old CASCADE', 'SELECT paxos_replicate_database()';

$n->sql(<<'SQL');
CREATE SCHEMA first;
CREATE DOMAIN first.d AS int;
CREATE TABLE t (id int PRIMARY KEY, a first.d, "format" json, "without" time);
CREATE VIEW v AS SELECT last.id FROM t AS last;
CREATE TYPE pair AS ("format" json);
ALTER TABLE t RENAME a TO nulls;
SQL
is($n->try($_)->{err}, '', $_) for 'ALTER TABLE t ADD b int', 'CREATE TABLE child (id int REFERENCES t)', 'ALTER TYPE pair ADD ATTRIBUTE "nulls" first.d';
like($n->try('ALTER TABLE t RENAME TO nulls')->{err}, qr/would invalidate rule/, 'the text of a view must not contain NULLS LAST by accident');

my $setting = join '.', ('x' x 32) x 2;
like($n->try("CREATE FUNCTION f() RETURNS int SET $setting = 1 RETURN 1")->{err}, qr/would be truncated/, 'the name of a setting is not truncated');

is($c->add_newcomer('new', cut => -1)->sql_after_barrier('SELECT count(nulls) FROM t'), 0, 'a node joins');

done_testing;
