# The commands of docs/coordination.md that are not about locks (245 has those), carried out as a reader
# would, on three nodes.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/coordination.md");
$page =~ s/^## Locks\n.*?(?=^## Privileges)//ms or die "docs/coordination.md has other sections\n";
my @blocks = $page =~ /^```sql\n(.*?)^```/msg;
is(scalar @blocks, 6, 'six blocks are there');
my ($kinds, $rows, $keys, $expiring, $grants, $guard) = @blocks;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;

# ---- two kinds of sessions ----
my ($own, $open, $keep, $look) = split /^/, $kinds;
my $s = $n1->session;
like($s->query($own), qr/^\d+$/, "a connection's own session");
my $id = $s->query($open);
like($s->query($keep =~ s/\d{10,}/$id/r), qr/^00:00:[45]\d|^00:01:00$/, 'another one is kept');
is(scalar(split /\n/, $s->query($look)), 2, 'the view shows both');

# ---- rows that go with a session ----
$s->query($rows);
$c->await_equal;
is($n2->sql('SELECT host FROM worker'), 'db1', 'a row that belongs to a session');
$s->close;
$n3->poll_sql('SELECT count(*) = 0 FROM worker');
pass('goes with it');

# ---- keys and rows that expire ----
like($n2->sql($keys), qr/^t\nt\nleader\|\d+\|\ncode\|\|\d{4}-/, 'a key with a lease, and one with a time to live');
$n2->sql("$expiring INSERT INTO login VALUES ('a', now())");
$n3->poll_sql("SELECT NOT EXISTS (TABLE login) AND paxos_kv_get('leader') IS NULL");
pass('the first goes with its connection, and a row with its time');

# ---- a condition that is checked where the change is made ----
$id = $n2->sql('SELECT paxos_session_open()');
$guard =~ s/\d{10,}/$id/ or die "docs/coordination.md names no session there\n";
like($n3->sql($guard), qr/"succeeded": true/, 'a change under the condition that a session lives');
is($n2->sql("SELECT paxos_session_close($id)"), 't', 'the session ends');
like($n3->sql_after_barrier($guard), qr/"succeeded": false/, 'and the change is not made');

# ---- privileges ----
$_->sql('CREATE ROLE app') for $c->nodes;
my @functions = ('paxos_session_open()', "paxos_lock('a', '0')");
$n1->fails("SET ROLE app; SELECT $_", '42501', qr/permission denied/, "$_ wants a privilege") for @functions;
$n1->sql($grants);
$c->await_equal;
like($n2->sql("SET ROLE app; SELECT $_"), qr/^\d+$/, "$_ with it, on another node") for @functions;
is($n2->sql('SET ROLE app; SELECT count(*) > 0 FROM paxos.sessions'), 't', 'and the view');
$_->sql('GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n3->sql("SET ROLE app; CREATE TABLE mine (session bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos");
is($c->same_everywhere("SELECT tableowner FROM pg_tables WHERE tablename = 'mine'", 'and a table of its own'), 'app', 'that refers to sessions');
done_testing;
