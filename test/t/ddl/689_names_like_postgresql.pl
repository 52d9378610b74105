# Statements that name the default tablespace, what does not exist, or no name at all print in a replicated database
# what they print in a database without the extension.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, database => 'app');
my ($n1) = $c->nodes;
$n1->sql('CREATE DATABASE plain');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE ada');

# 'expected' keeps the comparison from passing because the script fails on both sides.
sub same
{
	my ($name, $expected, $script) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my ($ours, $theirs) =
	  map { "$_->{out}\n$_->{err}" } map { $n1->try("\\unset ON_ERROR_STOP\n\\set VERBOSITY terse\n$script", database => $_) } 'app', 'plain';
	like($theirs, $expected, "$name: in PostgreSQL");
	return is($ours, $theirs, "$name: in a replicated database");
}

same('the default tablespace', qr/\A13\|0\n[^\n]*partitioned relations\n[^\n]*"nosuch" does not exist\n[^\n]*must be owner of index i\s*\z/, <<'SQL');
CREATE SCHEMA space;
GRANT USAGE ON SCHEMA space TO ada;
SET search_path = space;
CREATE TABLE t (a int PRIMARY KEY USING INDEX TABLESPACE pg_default, b int) TABLESPACE pg_default;
CREATE INDEX i ON t (b) TABLESPACE pg_default;
CREATE INDEX CONCURRENTLY ON t (b, a) TABLESPACE pg_default;
ALTER TABLE t ADD UNIQUE (b) USING INDEX TABLESPACE pg_default;
ALTER TABLE t SET TABLESPACE pg_default;
ALTER TABLE t SET TABLESPACE pg_default, ADD c int;
ALTER INDEX i SET TABLESPACE pg_default;
ALTER INDEX i SET TABLESPACE pg_default, SET (fillfactor = 50);
CREATE TABLE copy TABLESPACE pg_default AS SELECT * FROM t;
CREATE MATERIALIZED VIEW m TABLESPACE pg_default AS SELECT * FROM t;
ALTER MATERIALIZED VIEW m SET TABLESPACE pg_default;
CREATE TABLE p (a int) PARTITION BY LIST (a) TABLESPACE pg_default;
CREATE TABLE p (a int PRIMARY KEY) PARTITION BY LIST (a);
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1) TABLESPACE pg_default;
ALTER INDEX p_pkey SET TABLESPACE pg_default;
SET default_tablespace = pg_default;
CREATE TABLE u (a int PRIMARY KEY);
CREATE TABLE v (a int) TABLESPACE nosuch;
SELECT count(*), max(reltablespace) FROM pg_class WHERE relnamespace = 'space'::regnamespace;
SET ROLE ada;
ALTER INDEX i SET TABLESPACE pg_default;
SQL

PaxosSchema::same_after_snapshot($c);
done_testing;
