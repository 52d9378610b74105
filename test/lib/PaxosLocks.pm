# Waiting for the state of a table lock, for the tests of paxos.table_locks.
package PaxosLocks;

use strict;
use warnings;
use Exporter 'import';

our @EXPORT = qw(await_lock);

# Waits until some process on that node holds ($granted) or awaits the lock.
sub await_lock
{
	my ($node, $table, $mode, $granted) = @_;
	return $node->poll_sql("SELECT count(*) > 0 FROM pg_locks l JOIN pg_class c ON c.oid = l.relation "
		  . "WHERE c.relname = '$table' AND l.mode = '$mode' AND l.granted = ${granted}::boolean");
}

1;
