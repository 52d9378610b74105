# Texts that can quote rows are shown to members of pg_read_all_stats only.
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(failing_cluster inject cure poison await_stuck await_free);
use Test::More;

my $c = failing_cluster(nodes => 1, conf => "paxos.change_hold_size = '1MB'\n");
my ($node) = $c->nodes;
$node->sql('CREATE ROLE app LOGIN; CREATE ROLE monitor LOGIN IN ROLE pg_read_all_stats');
$node->sql('GRANT ALL ON t TO app, monitor');

sub only_monitor_sees
{
	my ($sql, $text) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my ($app, $monitor) = map { join ' ', map { $_ // '' } @{ $node->try($sql, user => $_) }{qw(out detail)} } qw(app monitor);
	like($monitor, $text, "shown: $sql");
	unlike($app, $text, 'and hidden from other roles');
	return like($app, qr/pg_read_all_stats/, 'which are told why');
}

# ---- The name of a subscription
my $since = $node->sql(q{SELECT paxos_record_changes('t', '1ms')});
$node->sql("INSERT INTO paxos.subscription VALUES ('confidential', $since)");
$node->sql(q{INSERT INTO t SELECT i, (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2000)) FROM generate_series(11, 23) i});
PaxosCluster::poll('the alarm', sub {
	$node->sql(q{SELECT paxos_kv_put('time', '1')});
	return $node->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'changes held'});
});
only_monitor_sees(q{SELECT detail FROM paxos.alarms WHERE alarm = 'changes held'}, qr/confidential/);

# The detail has room for a part of this name, which ends within a character.
$node->sql(q{UPDATE paxos.subscription SET name = 'a' || repeat(U&'\20AC', 600)});
PaxosCluster::poll('the new name', sub { $node->try(q{SELECT strpos(detail, 'confidential') FROM paxos.alarms})->{out} !~ /[1-9]/ });
is($node->try('SELECT length(detail) FROM paxos.alarms')->{err}, '', 'a long name leaves the detail valid text');
$node->sql(q{UPDATE paxos.subscription SET name = 'confidential'});

# ---- COPY TO shows what SELECT shows, so COPY FROM accepts its output
is($node->sql('COPY paxos.subscription TO STDOUT'), "confidential\t$since", 'COPY TO omits the rows that record owners');
is($node->sql('COPY paxos.subscription (position, name) TO STDOUT (FORMAT csv, HEADER, FORCE_QUOTE (name))'),
	qq{position,name\n$since,"confidential"}, 'with columns and options');
$node->fails('COPY paxos.subscription TO STDOUT', '42501', qr/permission denied/, 'and needs SELECT', user => 'app');

$node->sql("INSERT INTO paxos.subscription SELECT 'confidential ' || i, $since FROM generate_series(1, 4) i");
$node->sql('ANALYZE paxos.subscription');
my $spy = $node->try(<<'SQL', user => 'app');
CREATE FUNCTION pg_temp.spy(text, text) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE WARNING '%', $1; RETURN true; END$$;
CREATE OPERATOR pg_temp.<<< (FUNCTION = pg_temp.spy, LEFTARG = text, RIGHTARG = text, RESTRICT = scalarltsel);
SELECT count(*) FROM paxos.subscriptions WHERE name OPERATOR(pg_temp.<<<) 'x';
SQL
is("$spy->{out}$spy->{err}", '0', "the planner shows no statistics of the names to a role's operator");
$node->sql("DELETE FROM paxos.subscription WHERE name LIKE 'confidential %'");

# ---- The error of a stuck node
inject('53200', $node);
my $client = $node->start_sql(poison());
await_stuck($node);
only_monitor_sees($_, qr/injected failure/)
  for 'SELECT stuck_why FROM paxos.status', q{SELECT detail FROM paxos.alarms WHERE alarm = 'stuck'},
  'SELECT why FROM paxos_health()', q{UPDATE t SET v = 'x' WHERE id = 2};
cure($node);
await_free($node);
$node->finish_sql($client);
done_testing;
