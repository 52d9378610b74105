# docs/lightweight-transactions.md on three nodes: each statement gives the result that follows it, and the Python functions work.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/lightweight-transactions.md");
my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my @sessions = map { $_->session } $c->nodes;

# A block stays on one node, because psql has its variables.  The lease must outlast a pause of the machine.
my $results = 0;
for my $block ($page =~ /^```sql\n(.*?)^```/msg)
{
	push @sessions, shift @sessions;
	while ($block =~ /\G(.*?(?:;|\\gset))(?: +--[^\n]*)?\n(?:-- ([^\n]*)\n)?/gcs)
	{
		my ($sql, $result) = ($1, $2 // '');
		$results++ if $result ne '';
		is($sessions[0]->query($sql =~ s/'15s'/'1h'/r . "\n"), $result =~ s/ \| /|/gr, $sql =~ s/\n.*//sr);
	}
	is(pos $block, length $block, 'that was the whole block');
}
is($results, scalar(() = $page =~ /^-- /mg), 'all results were compared');
$c->node(1)->sql('SELECT paxos_session_close(4611); INSERT INTO seat VALUES (3)');
$c->node(1)->poll_sql("SELECT paxos_kv_get('leader') IS NULL");

my $ports = join ',', map { $_->{port} } $c->nodes;
my $program = join '', $page =~ /^```python\n(.*?)^```/msg;
$program =~ s/^DATABASE = .*/DATABASE = 'host=127.0.0.1,127.0.0.1,127.0.0.1 port=$ports dbname=postgres user=postgres'/m or die "no DATABASE\n";
my $file = $c->node(1)->{dir} . '/page.py';
open my $f, '>', $file or die "$file: $!\n";
print {$f} $program, <<'PY';
import datetime

def until(condition):
    deadline = time.monotonic() + 120
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.05)
    return condition()

print('register', register('bob', 100), register('bob', 5))
changes = watch('bob', query('SELECT paxos_snapshot_position()')[0][0])
request = uuid.uuid4()
print('withdraw', withdraw('bob', 60, request), withdraw('bob', 60, request), withdraw('bob', 60, uuid.uuid4()))
print('book', book(3, 'bob', 50), book(3, 'bob', 30), book(3, 'bob', 1))
print('watch', next(changes)[1]['balance'], next(changes)[1]['balance'])
a, b = (query("SELECT paxos_session_open('1h')")[0][0] for _ in range(2))
work = [{'op': 'upsert', 'table': 'paxos.kv', 'row': {'key': 'work', 'value': 1}}]
print('elect', campaign(a), campaign(b), campaign(a), as_leader(a, work), as_leader(b, work))
query('SELECT paxos_session_close(%s)', a)
print('succeed', until(lambda: campaign(b)), as_leader(a, work), as_leader(b, work))
token = log_in('bob', datetime.timedelta(seconds=1))
print('expire', until(lambda: not query('SELECT FROM login WHERE token = %s', token)), query('SELECT name FROM login'))
PY
close $f;
is(scalar qx(/usr/bin/python3 '$file' 2>&1), <<'END', 'the Python functions');
register True False
withdraw True True False
book False True False
watch 40 10
elect True False True True False
succeed True False True
expire True [('ada',)]
END
done_testing;
