# A database with deferrable primary keys and regconfig columns is converted, unless a row has a user's configuration.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2) = $c->nodes;

$n1->sql(<<'SQL');
CREATE TEXT SEARCH CONFIGURATION mine (COPY = simple);
CREATE TABLE page (id int PRIMARY KEY DEFERRABLE, config regconfig, body text);
CREATE INDEX ON page USING gin (to_tsvector(config, body));
INSERT INTO page VALUES (1, 'english', 'dogs'), (2, 'mine', 'cats');
CREATE TABLE edit (id int);
CREATE CONSTRAINT TRIGGER watch AFTER DELETE ON edit FROM page FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
CREATE TABLE listed AS SELECT table_name FROM information_schema.tables WHERE table_name = 'page';
SQL
like($n1->sql('SELECT object, message FROM paxos_conversion_obstacles()'),
	qr/\Atable public.page\|.*only built-in text search configurations\z/, 'the dry run finds the value');
$n1->fails('SELECT paxos_replicate_database()', '0A000', qr/only built-in/, 'it prevents the conversion');

$n1->sql(q{UPDATE page SET config = 'simple' WHERE id = 2});
$n1->sql('SELECT paxos_replicate_database()');
$c->await_equal;
$n2->sql('UPDATE page SET id = id + 1');
PaxosSchema::same_after_snapshot($c);
is($c->same_everywhere('SELECT page.*, table_name FROM page, listed ORDER BY id', 'rows'),
	"2|english|dogs|page\n3|simple|cats|page", 'are converted, and can be changed');

done_testing;
