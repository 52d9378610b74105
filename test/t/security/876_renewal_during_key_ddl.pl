# The learner has paxos.session locked while it applies DDL on a foreign key to it, for as long as the owner of the
# referencing table likes.  Other roles keep their locks meanwhile (paxos_scan_vouch() in leases/lease_scan.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.session_ttl = 4s\npaxos.statement_timeout = 60s");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO bob') for $c->nodes;

# It stands for a large table.  Workers have no client address.
$n1->sql(<<'SQL');
GRANT REFERENCES ON paxos.session TO bob;
SET paxos.ddl = 'all';
CREATE FUNCTION slow(int) RETURNS int IMMUTABLE LANGUAGE plpgsql
	AS 'BEGIN PERFORM pg_sleep(5) WHERE inet_client_addr() IS NULL; RETURN $1; END';
GRANT EXECUTE ON FUNCTION slow TO bob;
SQL
$n1->sql(<<'SQL', user => 'bob');
CREATE TABLE b (id int PRIMARY KEY, s int REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
INSERT INTO b VALUES (1, NULL);
CREATE TABLE other (id int PRIMARY KEY) USING paxos;
CREATE INDEX ON other (slow(id));
SQL

sub keeps_lock
{
	my ($name, $sql) = @_;
	my $holder = $n2->session(user => 'alice');
	$holder->query('SELECT pg_advisory_lock(1)');
	$n1->sql($sql, user => 'bob');
	$c->await_equal;
	is($n2->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid}"), 1, $name);
	$holder->close;
	return;
}

keeps_lock('a change of the type of the column',
	'BEGIN; ALTER TABLE b ALTER s TYPE bigint; INSERT INTO other VALUES (1); COMMIT');
keeps_lock('a key that is dropped',
	'BEGIN; ALTER TABLE b DROP CONSTRAINT b_s_fkey; INSERT INTO other VALUES (2); COMMIT');
$n1->sql('ALTER TABLE b ADD FOREIGN KEY (s) REFERENCES paxos.session ON DELETE CASCADE', user => 'bob');
keeps_lock('a table that is dropped', 'BEGIN; DROP TABLE b; INSERT INTO other VALUES (3); COMMIT');
done_testing;
