# A subscription belongs to the role that inserted it.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, extension => 0);
my ($n1, $n2) = $c->nodes;
$_->sql(q{CREATE EXTENSION paxos_ext}) for $n1, $n2;
$n2->sql('CREATE ROLE shifts_oids');
$_->sql('CREATE ROLE node LOGIN IN ROLE paxos_peer; CREATE ROLE ada LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE deputy LOGIN IN ROLE ada') for $n1, $n2;
$c->form;
$n1->sql('GRANT ALL ON paxos.subscription TO ada, bob');

sub run_as { my ($user, $sql, $node) = @_; return ($node // $n2)->sql_after_barrier($sql, user => $user) }
sub owners { return $n1->sql_after_barrier(q{SELECT string_agg(concat_ws(':', name, position, owner), ' ' ORDER BY name) FROM paxos.subscriptions}) }

# ---- every way to insert one ----
run_as('ada', $_) for q{INSERT INTO paxos.subscription VALUES ('a', 1)}, q{BEGIN; INSERT INTO paxos.subscription VALUES ('b', 1); COMMIT},
  q{SELECT paxos_upsert('paxos.subscription', '{"name": "c", "position": 1}')}, "COPY paxos.subscription FROM STDIN;\nd\t1\n\\.\n",
  q{INSERT INTO paxos.subscription VALUES ('e', 1), ('f', 1)};
my $of_ada = join ' ', map { "$_:1:ada" } 'a' .. 'f';
is(owners(), $of_ada, 'the role that inserts a subscription owns it');
is(run_as('bob', $_), 6, "queries see subscriptions only: $_")
  for 'SELECT count(*) FROM paxos.subscription', 'SELECT count(*) / 2 FROM (TABLE paxos.subscription UNION ALL TABLE paxos.subscription) s',
  'SELECT 5 + max(position) FROM paxos.subscription';

# ---- every way to change one ----
my @changes = (
	q{UPDATE paxos.subscription SET position = 2 WHERE name = 'a'},
	q{UPDATE paxos.subscription SET position = paxos_position() WHERE name = 'b'},
	q{UPDATE paxos.subscription SET position = 2},
	q{UPDATE paxos.subscription SET name = 'mine' WHERE name = 'a'},
	q{DELETE FROM paxos.subscription WHERE name = 'b'},
	q{DELETE FROM paxos.subscription},
	q{TRUNCATE paxos.subscription},
	q{INSERT INTO paxos.subscription VALUES ('new', 2), ('a', 2) ON CONFLICT (name) DO UPDATE SET position = 2},
	q{BEGIN; INSERT INTO paxos.subscription VALUES ('a', 2) ON CONFLICT (name) DO UPDATE SET position = 2; COMMIT},
	q{MERGE INTO paxos.subscription USING (SELECT) s ON name = 'a' WHEN MATCHED THEN DELETE},
	q{SELECT paxos_upsert('paxos.subscription', '{"name": "a", "position": 2}')},
	q{SELECT paxos_txn('[]', '[{"op": "delete", "table": "paxos.subscription", "key": {"name": "a"}}]')},
	q{CREATE FUNCTION pg_temp.again() RETURNS int LANGUAGE sql AS $$INSERT INTO paxos.subscription VALUES ('a', 2) RETURNING 1$$;
		DELETE FROM paxos.subscription WHERE name = 'a' RETURNING pg_temp.again()});
$n2->fails($_, '42501', qr/must be owner of subscription/, 'another role is refused: ' . s/.*\n\s*//r, user => 'bob') for @changes;
$n2->fails($_, '42939', qr/reserved/, "and cannot forge an owner: $_", user => 'bob')
  for q{INSERT INTO paxos.subscription VALUES (E'\x01z', 1)}, q{INSERT INTO paxos.subscription SELECT E'\x01z', 1},
  q{DELETE FROM paxos.subscription WHERE name = E'\x01a'};
is(owners(), $of_ada, 'nothing has changed');

# A node that lags does not know the subscription yet: its owner is checked at the slot.
my $late;
$n2->held_back(sub {
	run_as('ada', q{INSERT INTO paxos.subscription VALUES ('g', 1)}, $n1);
	my $slot = $n1->sql('SELECT applied FROM paxos.status');
	$late = $n2->start_sql(q{DELETE FROM paxos.subscription WHERE name = 'g'}, user => 'bob');
	$n1->await_commands($slot);
});
is($n2->finish_sql($late)->{sqlstate}, '42501', 'a lagging node is no way around it');

# ---- who may ----
run_as('ada', q{UPDATE paxos.subscription SET position = 2 WHERE name = 'a'}, $n1);
run_as('deputy', q{UPDATE paxos.subscription SET position = 3 WHERE name = 'b'});
run_as('deputy', q{UPDATE paxos.subscription SET name = 'renamed' WHERE name = 'c'});
run_as('postgres', q{UPDATE paxos.subscription SET position = 4 WHERE name = 'd'});
run_as('ada', q{DELETE FROM paxos.subscription WHERE name = 'e'});
run_as('ada', q{DELETE FROM paxos.subscription WHERE name >= 'f' AND name <= 'g'});
run_as('bob', q{INSERT INTO paxos.subscription VALUES ('c', 5), ('e', 5), ('f', 5)});
run_as('postgres', q{BEGIN; DELETE FROM paxos.subscription WHERE name = 'a'; SET LOCAL ROLE bob; INSERT INTO paxos.subscription VALUES ('a', 2); COMMIT});
my $now = 'a:2:bob b:3:ada c:5:bob d:4:ada e:5:bob f:5:bob renamed:1:ada';
is(owners(), $now, 'the owner, its members and superusers may; a name that was given up is free');
is($n1->sql(q{SELECT bool_and(agrees) FROM paxos_verify('paxos.subscription')}), 't', 'the nodes agree');

$n1->sql('SELECT paxos_resync()');
$n1->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
is(owners(), $now, 'owners come with a snapshot');
$n1->sql('DELETE FROM paxos.subscription');
is($n1->sql(q{SELECT count(paxos.subscription_owner(name)) FROM unnest('{a,b,c,d,e,f,g,renamed}'::text[]) name}), 0,
	'nothing is left of deleted subscriptions');

my $recorded = $n1->sql(q{SELECT paxos_record_changes('paxos.subscription', '1 day')});
run_as('ada', q{BEGIN; INSERT INTO paxos.subscription VALUES ('h', 1); COMMIT; DELETE FROM paxos.subscription}, $n1);
is(run_as('ada', "SELECT string_agg(op, '') FROM paxos_changes('paxos.subscription', $recorded)"), 'IDP', 'the feed of the table has subscriptions only');

# The trigger of a nested statement fires before the outer one has recorded the owner.
run_as('bob', <<'END');
CREATE FUNCTION pg_temp.rename(old text) RETURNS int LANGUAGE sql
	AS $$UPDATE paxos.subscription SET name = old || '2' WHERE name = old RETURNING 1$$;
BEGIN;
INSERT INTO paxos.subscription VALUES ('i', 1) RETURNING pg_temp.rename(name);
INSERT INTO paxos.subscription VALUES ('x', 1);
UPDATE paxos.subscription SET name = 'j' WHERE name = 'x' RETURNING pg_temp.rename(name);
COMMIT
END
is(owners(), 'i2:1:bob j2:1:bob', 'a subscription that is renamed within the statement that made it has an owner');
$n1->sql('DELETE FROM paxos.subscription');

# ---- a role's limit ----
$n1->sql(q{ALTER ROLE bob SET paxos.change_hold_size = '1MB'});
$n1->fails(q{ALTER ROLE bob SET paxos.change_hold_size = 0}, '42501', qr/permission denied/, 'a role cannot lift its limit', user => 'bob');
$n1->sql('CREATE TABLE item (id int PRIMARY KEY, what text) USING paxos');
my $since = $n1->sql(q{SELECT paxos_record_changes('item', '1ms')});
my $rows = q{INSERT INTO item SELECT i, (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2000)) FROM generate_series(%d, %d) i};
run_as('bob', "INSERT INTO paxos.subscription VALUES ('slow', $since)");
$n1->sql(sprintf $rows, 1, 10);
my $middle = $n1->sql('SELECT paxos_snapshot_position()');
run_as('ada', "INSERT INTO paxos.subscription VALUES ('unlimited', $middle)");
$n1->sql(sprintf $rows, 11, 40);
my $end = $n1->sql('SELECT paxos_snapshot_position()');
run_as('bob', "INSERT INTO paxos.subscription VALUES ('quick', $end)");
$n1->sql(sprintf $rows, 41, 42);

sub await_trimmed
{
	my ($position) = @_;
	return PaxosCluster::poll('changes are deleted', sub {
		$n1->sql(q{SELECT paxos_kv_put('time', '1')});
		return $n1->try("SELECT FROM paxos_changes('item', $position, most => 1)")->{sqlstate} eq '72000';
	});
}
sub kept { my ($node, $position) = @_; return $node->sql("SELECT count(*) FROM paxos_changes('item', $position) WHERE op = 'I'") }
await_trimmed($since);
is(kept($n1, $middle), 32, 'a subscription beyond the limit of its owner loses its changes; that of another role keeps them');
is(kept($n2, $since), 42, 'the limit is that of the server where it is set');
run_as('ada', q{DELETE FROM paxos.subscription WHERE name = 'unlimited'});
await_trimmed($middle);
is(kept($n1, $end), 2, 'a subscription within the limit keeps its changes');
done_testing;
