# A role without privileges cannot hold up or undo what administrators do to other roles, or to the database
# (src/features/roles/origin.c, src/features/roles/deparse.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim LOGIN; CREATE ROLE team; CREATE ROLE manager LOGIN CREATEROLE; SELECT paxos_replicate_database()');
sub goes_ahead { my ($sql, $name) = @_; return is($n1->try("SET lock_timeout = '3s'; $sql")->{sqlstate}, '00000', $name); }

# ---- locks ----

my ($holder, $other) = map { $n2->session(user => 'app') } 1, 2;
for my $sql ('GRANT team TO victim, app', 'REVOKE team FROM victim, app', 'DROP ROLE victim, app', 'ALTER GROUP victim ADD USER app',
	'CREATE ROLE fresh ROLE victim, app')
{
	# A statement that locked both roles would wait for the second, and hold the first.
	$holder->query(q{BEGIN; ALTER ROLE app SET work_mem = '1MB'});
	$other->ask($sql);
	$n2->poll_sql("SELECT paxos_is_blocked($other->{pid}) OR (SELECT state = 'idle' AND starts_with(query, '$sql') FROM pg_stat_activity WHERE pid = $other->{pid})");
	goes_ahead('ALTER ROLE victim NOLOGIN', "$sql: the other role is not locked");
	$holder->query('ROLLBACK');
	like($other->answer, qr/42501/, 'and the statement is rejected');
}

for my $sql ('GRANT CONNECT ON DATABASE postgres TO victim', 'ALTER DATABASE postgres OWNER TO postgres', 'DROP OWNED BY app', 'REASSIGN OWNED BY app TO app')
{
	unlike($holder->query("BEGIN; $sql"), qr/ERROR/, "$sql succeeds, and changes nothing");
	goes_ahead(q{ALTER DATABASE postgres SET work_mem = '2MB'}, 'the database is not locked');
	$holder->query('ROLLBACK');
}
$_->close for $holder, $other;

# ---- reserved roles ----

$n2->sql('CREATE ROLE paxos_invited ROLE victim', database => 'template1', options => '-c paxos.ddl=tables', user => 'manager');
$n1->sql('ALTER ROLE victim CONNECTION LIMIT 5');
$c->await_equal;
is($n2->sql(q{SELECT rolconnlimit FROM pg_roles WHERE rolname = 'victim'}), 5, 'membership in a group of that name does not make a role an invitation');

# ---- settings that no command could carry ----

# The session does not keep the value, which PostgreSQL 18 would report to a client that cannot take it.
my $LARGE = q{DO $$BEGIN PERFORM set_config('search_path', repeat('x', 2000000), true); ALTER ROLE app SET search_path FROM CURRENT; END$$};
my $SETTINGS = q{SELECT left(rolconfig::text, 40) FROM pg_roles WHERE rolname = 'app'};
$n2->sql($LARGE, database => 'template1', options => '-c paxos.ddl=tables', user => 'app');
$n1->sql(q{ALTER ROLE app SET work_mem = '3MB'}, user => 'app');
$c->await_equal;
is($n2->sql($SETTINGS), '{work_mem=3MB}', 'an oversized local setting makes room for replicated ones');

$n1->sql($LARGE, database => 'template1', options => '-c paxos.ddl=tables', user => 'app');
PaxosSchema::resync($c, $n2);
is($n2->sql($SETTINGS), '{work_mem=3MB}', 'and is left out of a snapshot');
ok($n1->try('SELECT paxos_replicate_database()')->{ok}, 'and of paxos_replicate_database()');

done_testing;
