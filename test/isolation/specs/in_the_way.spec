# As in PostgreSQL, DROP TABLE waits for a statement that uses the table on its own node.

session one
step create		{ CREATE TABLE in_the_way (id int PRIMARY KEY) USING paxos; }
step fill		{ SELECT applied FROM paxos_insert_if_not_exists('in_the_way', jsonb_build_object('id', 1)); }
step drop		{ DROP TABLE in_the_way; }
step gone		{ SELECT count(*) FROM pg_class WHERE relname = 'in_the_way'; }

# Reads the table, and waits with the table's lock in hand.
session two
step hold		{ SELECT pg_advisory_lock(4711) FROM in_the_way; }

session three
step lock		{ SELECT pg_advisory_lock(4711); }
step unlock		{ SELECT pg_advisory_unlock(4711); }

permutation create fill lock hold drop(hold) unlock gone
