# Mistakes with the names of constraints get PostgreSQL's error on the origin, without a vote on a failed command and without
# being retried (src/features/ddl/origin/rename.c, src/features/ddl/origin/alter.c, src/features/ddl/origin/retry.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $n = PaxosCluster->new(nodes => 1)->node(1);
$n->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, a int CONSTRAINT ck CHECK (a > 0), b int CONSTRAINT fk REFERENCES t) USING paxos;
CREATE UNIQUE INDEX fk ON t (b);
CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE CONSTRAINT TRIGGER ct AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION f();
SQL

for (
	[ 'ALTER INDEX t_pkey RENAME TO ck', '42710', qr/constraint "ck" for relation "t" already exists/ ],
	[ 'ALTER TABLE t_pkey RENAME TO ct', '42710', qr/constraint "ct" for relation "t" already exists/ ],
	[ 'ALTER TABLE t VALIDATE CONSTRAINT ct', '42809', qr/not a foreign key or check constraint|cannot validate constraint "ct"/ ],
	[ 'ALTER TABLE t ADD UNIQUE USING INDEX fk', '23505', qr/pg_constraint/ ])
{
	my ($sql, $sqlstate, $message) = @$_;
	my $applied = $n->sql_after_barrier('SELECT applied FROM paxos.status');
	$n->fails("SET statement_timeout = '10s';\n$sql", $sqlstate, $message, $sql);
	is($n->sql("SELECT count(*) FROM paxos.verification WHERE table_id < 0 AND slot > $applied"), 0, 'no command has failed');
}
ok($n->try('ALTER INDEX fk RENAME TO ck')->{ok}, 'an index without a constraint can have the name of one');

done_testing;
