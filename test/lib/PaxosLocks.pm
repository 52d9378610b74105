# The state of a server's lock table.
package PaxosLocks;

use strict;
use warnings;
use Exporter 'import';

our @EXPORT = qw(await_lock room_for_locks);

# Waits until some process on that node holds ($granted) or awaits the lock.
sub await_lock
{
	my ($node, $table, $mode, $granted) = @_;
	return $node->poll_sql("SELECT count(*) > 0 FROM pg_locks l JOIN pg_class c ON c.oid = l.relation "
		  . "WHERE c.relname = '$table' AND l.mode = '$mode' AND l.granted = ${granted}::boolean");
}

# How many locks fit into it.
sub room_for_locks
{
	my ($node) = @_;
	return $node->sql(<<'SQL');
SET paxos.advisory_locks = local;
CREATE FUNCTION pg_temp.room() RETURNS int LANGUAGE plpgsql AS $$
DECLARE n int := 0;
BEGIN
	LOOP PERFORM pg_advisory_xact_lock(n); n := n + 1; END LOOP;
EXCEPTION WHEN out_of_memory THEN RETURN n;
END $$;
SELECT pg_temp.room()
SQL
}

1;
