# A parent and its child can have a foreign key or constraint trigger of the same name (src/features/ddl/origin/partition.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my $node = $c->node(1);
$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE DATABASE plain';

is($node->try($_)->{sqlstate}, $node->try($_, database => 'plain')->{sqlstate}, $_) for split /\n/, <<'SQL';
CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TABLE p (id int PRIMARY KEY) PARTITION BY RANGE (id)
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10)
CREATE CONSTRAINT TRIGGER g AFTER INSERT ON p FOR EACH ROW EXECUTE FUNCTION f()
ALTER TABLE p ADD CONSTRAINT g CHECK (id > 0)
ALTER TABLE p DETACH PARTITION p1
ALTER TABLE p ATTACH PARTITION p1 DEFAULT
CREATE TABLE r (id int PRIMARY KEY)
CREATE TABLE p2 PARTITION OF p (CONSTRAINT r UNIQUE (id)) FOR VALUES FROM (10) TO (20)
CREATE TABLE p3 PARTITION OF p (id CONSTRAINT r UNIQUE) FOR VALUES FROM (20) TO (30)
CREATE TABLE p4_pkey ()
CREATE TABLE p4 PARTITION OF p (id CONSTRAINT p4_pkey DEFAULT 30) FOR VALUES FROM (30) TO (40)
ALTER TABLE p1 ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES r ON DELETE CASCADE
ALTER TABLE p ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES r
ALTER TABLE p DETACH PARTITION p1
CREATE CONSTRAINT TRIGGER g AFTER INSERT ON r FOR EACH ROW EXECUTE FUNCTION f()
ALTER TABLE r VALIDATE CONSTRAINT g
ALTER TABLE r VALIDATE CONSTRAINT g, ADD a int
ALTER TABLE r RENAME CONSTRAINT g TO h
CREATE TABLE parent (id int CONSTRAINT k REFERENCES r)
CREATE TABLE child (CONSTRAINT k FOREIGN KEY (id) REFERENCES r) INHERITS (parent)
ALTER TABLE child NO INHERIT parent
ALTER TABLE child INHERIT parent
ALTER TABLE child ADD CONSTRAINT k CHECK (true) NO INHERIT
ALTER TABLE parent ADD CONSTRAINT later FOREIGN KEY (id) REFERENCES r NOT VALID
ALTER TABLE parent VALIDATE CONSTRAINT later, ADD a int
ALTER TABLE parent RENAME CONSTRAINT later TO sooner
ALTER TABLE parent DROP CONSTRAINT k, ADD b int
SQL
is($c->node(2)->sql_after_barrier(q{SELECT convalidated FROM pg_constraint WHERE conname = 'sooner'}), 't', 'the other node has followed');

done_testing;
