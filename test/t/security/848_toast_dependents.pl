# A local object cannot depend on the TOAST table of a consensus table or an internal one.  Its node alone would refuse to rewrite the table, or to
# load a snapshot (src/entry/hooks/dependents.c).  Nor can a lock on the latter stop the node.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
my %guest = (user => 'guest');
$n->sql($_) for 'CREATE ROLE guest LOGIN', 'CREATE TABLE shared (id int PRIMARY KEY, v text) USING paxos', 'CREATE TABLE own (id int PRIMARY KEY, v text)';

# The TOAST tables of the tables that meet the condition, and their indexes.
sub toast
{
	my ($condition) = @_;
	return split /\n/, $n->sql("SELECT unnest(ARRAY[indrelid, indexrelid]) FROM pg_class JOIN pg_index ON indrelid = reltoastrelid WHERE $condition");
}

sub user_of { return "CREATE TEMP TABLE user_$_[0] (r regclass CHECK (r <> '$_[0]'::regclass))"; }

my @protected = toast(q{relname = 'shared' OR relnamespace = 'paxos'::regnamespace});
cmp_ok(scalar @protected, '>', 10, 'there are such tables');
is(join(' ', grep { $n->try(user_of($_), %guest)->{sqlstate} ne '0A000' } @protected), '', 'a constant that names one is rejected');

my $session = $n->session(%guest);
is($session->query(user_of((toast(q{relname = 'own'}))[0])), '', 'that of a local table is accepted');
$n->fails('ALTER TABLE own SET ACCESS METHOD paxos', '2BP01', qr/other objects depend on it/, '... and keeps it from being converted');
like($n->sql('SELECT message FROM paxos_conversion_obstacles()'), qr/would depend on consensus table "own"/, '... also with its database');
$session->close;

# ---- locks (src/log/session/unblock.c) ----

$n->sql('GRANT pg_read_all_data TO guest');
my $of_log = $n->sql(q{SELECT reltoastrelid::regclass FROM pg_class WHERE oid = 'paxos.log_entry'::regclass});
my ($reader, $locker) = map { $n->session(%guest) } 1, 2;
$reader->query("BEGIN; PREPARE p AS TABLE $of_log");
$locker->ask("CREATE RULE r AS ON INSERT TO $of_log DO NOTHING");
like($locker->answer(30), qr/57014/, 'a request that would keep the log from being written is canceled');
$reader->close;
done_testing();
