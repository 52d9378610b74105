# A session's settings defeat no check (src/base/subtransaction.c, src/base/worker_settings.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $n = PaxosCluster->new(nodes => 1)->await_leader;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE other LOGIN',
  'GRANT CREATE ON SCHEMA public TO app, other', 'CREATE DOMAIN code AS text',
  'CREATE TABLE item (id code PRIMARY KEY, n int, c code)', q{INSERT INTO item VALUES ('1', 0, 'secret')},
  'GRANT SELECT (n), UPDATE (n) ON item TO app', 'ALTER DOMAIN code ADD CHECK (VALUE::int > 0) NOT VALID';
$n->sql('CREATE TYPE c AS (a text, b int)', user => 'app');
$n->sql(q{CREATE TABLE t (v c UNIQUE); INSERT INTO t VALUES ('(secret,1)'), ('(secret,2)')}, user => 'other');

# exit_on_error does not reveal an error that is withheld because it quotes a hidden value.
for my $sql ('UPDATE item SET n = 1', 'ALTER TYPE c DROP ATTRIBUTE b')
{
	like($n->try("SET exit_on_error = $_; $sql", user => 'app')->{err}, qr/\A(?!.*secret).*(cannot be stored|could not rebuild)/s, "$sql, $_") for qw(off on);
}
my $s = $n->session(user => 'app');
$s->query($_) for 'SET exit_on_error = on', 'ALTER TYPE c DROP ATTRIBUTE b', 'CREATE VIEW v AS SELECT 1';
like($s->query('SELECT 1 / 0'), qr/FATAL: +22012/, 'the setting still applies to other errors');

# gin_fuzzy_search_limit does not affect the validation of a foreign key, which every node repeats.
$n->sql(<<'SQL', user => 'app');
CREATE TABLE p (id int PRIMARY KEY);
CREATE TABLE f (id int PRIMARY KEY, p int, tags int[]);
INSERT INTO p VALUES (1);
INSERT INTO f SELECT g, CASE g WHEN 2500 THEN 2 ELSE 1 END, '{1}' FROM generate_series(1, 5000) g;
CREATE INDEX ON f USING gin (tags) WHERE p IS NOT NULL;
SQL
$n->fails('SET enable_seqscan = off; SET gin_fuzzy_search_limit = 1; BEGIN; ALTER TABLE f ADD FOREIGN KEY (p) REFERENCES p; COMMIT',
	'23503', qr/foreign key/, 'the violation is found', user => 'app');
done_testing;
