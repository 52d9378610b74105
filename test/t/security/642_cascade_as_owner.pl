# DROP ... CASCADE drops a part of another role's object as that role, and calls no function of a user then (src/features/ddl/origin/cascade.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA app AUTHORIZATION app';
$n->sql(q{CREATE TYPE app.mood AS ENUM ('good')}, user => 'app');
$n->sql('CREATE TYPE pair AS (id int, mood app.mood)');

my ($creator, $dropper) = map { $n->session(user => 'app') } 1 .. 2;
like($creator->query(<<'SQL'), qr/runs as app/, 'a partition key calls the function');
SET paxos.ddl = tables;
CREATE FUNCTION app.f() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'runs as %', current_user; RETURN 1; END$$;
SET default_table_access_method = heap;
BEGIN;
CREATE TABLE app.typed OF pair PARTITION BY LIST ((id + app.f()))
SQL
$dropper->ask('DROP TYPE app.mood CASCADE');
$n->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $dropper->{pid}");
$creator->query('COMMIT');
unlike($dropper->answer, qr/runs as/, "but not as the type's owner");
$_->close for $creator, $dropper;

done_testing;
