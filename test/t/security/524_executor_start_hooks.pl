# An attempt of an autocommit statement skips the permission hooks, which have seen the statement already
# (src/commit/writeset/repeat.c).  Queries that run while its executor starts, as for partition pruning, must pass them.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE ROLE reader LOGIN IN ROLE pg_read_all_data', 'CREATE TABLE secret (id int PRIMARY KEY, v text) USING paxos',
  'ALTER TABLE secret ENABLE ROW LEVEL SECURITY', q{SELECT paxos_record_changes('secret', '1 day')}, q{INSERT INTO secret VALUES (1, 'hidden')};

my $session = $n->session(user => 'reader');
$session->query(<<'END');
CREATE TEMP TABLE parts (k int) PARTITION BY LIST (k);
CREATE TEMP TABLE part1 PARTITION OF parts FOR VALUES IN (1);
CREATE TEMP TABLE part2 PARTITION OF parts FOR VALUES IN (2);
CREATE FUNCTION pg_temp.peek() RETURNS int STABLE LANGUAGE plpgsql AS $$
BEGIN
	RAISE WARNING 'read %', (SELECT string_agg(new, ' ') FROM paxos.change);
	RETURN 1;
EXCEPTION WHEN insufficient_privilege THEN
	RAISE WARNING 'refused';
	RETURN 1;
END $$;
CREATE FUNCTION pg_temp.may_write() RETURNS int LANGUAGE plpgsql AS $$ BEGIN DELETE FROM public.secret; RETURN 1; END $$;
END

# The table is empty, so may_write() is not called.  It only makes the statement one that can be retried.
my $output = $session->query('SELECT pg_temp.may_write() FROM parts WHERE k = pg_temp.peek()');
like($output, qr/refused/, 'the function that prunes partitions has run');
unlike($output, qr/hidden/, 'and cannot read rows that row-level security hides from the role');

done_testing;
