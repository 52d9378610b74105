# A trial does not hide the objects in the issuer's search path (src/features/ddl/origin/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA app AUTHORIZATION app';
$n->sql('CREATE TABLE orders (id int); CREATE TABLE config (planted int) INHERITS (orders)', user => 'app');
$n->sql(<<'SQL');
CREATE TABLE config (meant int);
CREATE FUNCTION look() RETURNS int STABLE LANGUAGE plpgsql AS $$DECLARE r config; BEGIN SELECT 1 INTO r; RAISE INFO '%', to_json(r); RETURN 1; END$$;
SQL

sub finds_own_table
{
	my ($sql) = @_;
	my $messages = $n->try($sql)->{err};
	ok($messages =~ /meant/ && $messages !~ /planted|ERROR/, $sql) or diag $messages;
	return;
}

finds_own_table('ALTER TABLE app.orders ADD tenant int DEFAULT look()');
$n->sql(<<'SQL');
SET paxos.ddl = tables;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN IF current_setting('session_replication_role') = 'origin' THEN PERFORM look(); END IF; END$$;
CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
ALTER EVENT TRIGGER audit ENABLE ALWAYS;
SQL
finds_own_table($_)
  for 'ALTER TABLE app.orders RENAME tenant TO other',
  'ALTER TABLE app.config ADD s serial PRIMARY KEY, ADD CHECK (id > 0), ALTER planted TYPE bigint',
  'CREATE TRIGGER t BEFORE UPDATE ON app.config FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()';
$c->await_equal;
is($m->sql('INSERT INTO app.config (id) VALUES (1) RETURNING s > 0'), 't', 'the statements have changed the table that they name');

$n->sql(q{CREATE OR REPLACE FUNCTION look() RETURNS int STABLE LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'found %', to_regclass('orders'); RETURN 1; END$$});
unlike($n->try('ALTER TABLE app.orders ADD twice int GENERATED ALWAYS AS (other * 2) STORED')->{err}, qr/found (?!<NULL>)|ERROR/, 'a name that means nothing finds no copy');
like($n->try('ALTER TABLE app.orders DROP other')->{err}, qr/column twice of table app\.orders depends/, 'an error names the original');
like($n->try('ALTER TABLE app.orders DROP other CASCADE')->{err}, qr/cascades to column twice of table app\.orders/, 'and so does a notice');

done_testing;
