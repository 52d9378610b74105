# node-postgres, which takes one host, behind HAProxy's HTTP check: no acknowledged row is lost while a node is drained, killed
# and replaced.  scripts/test gets its latest release from npm; NODE_PATH says where it is.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use Balancer;
use List::Util qw(uniq);
use PaxosCtl;
use PaxosPages;
use Test::More;

my $c = empty_servers(3);
my ($db1, $db2, $db3) = $c->nodes;
my $manual = PaxosPages->new($c);
$manual->install;
$db1->sql('CREATE TABLE visit (id int PRIMARY KEY); GRANT ALL ON visit TO web');
spew($_, slurp($_) . "\nlog_statement = none\n") for map { $_->datadir . '/postgresql.conf' } $c->nodes;
$_->sql('SELECT pg_reload_conf()') for $c->nodes;

my $port = Balancer::start($c, $c->nodes);
sub balancer_sees { my ($states, $name) = @_; return ok(PaxosCluster::poll($name, sub { Balancer::states($c) eq $states }), $name) }
balancer_sees('UP UP UP', 'HAProxy has three servers');

# Prints each row that was acknowledged, with the server's port.  No row is sent twice.
spew("$c->{dir}/writer.js", <<'END');
const { existsSync } = require('node:fs');
const { setTimeout: pause } = require('node:timers/promises');
const { Pool } = require('pg');
const [port, stop] = process.argv.slice(2);
const pool = new Pool({ host: '127.0.0.1', port, database: 'app', user: 'web', password: 'secret of the applications', maxUses: 20 });
pool.on('error', () => {});
let next = 0;
async function write() {
  while (!existsSync(stop)) {
    const id = ++next;
    try {
      const { rows } = await pool.query('INSERT INTO visit VALUES ($1) RETURNING inet_server_port() AS port', [id]);
      console.log(id, rows[0].port);
    } catch (error) {
      console.error(id, error.code, error.message);
    }
    await pause(20);
  }
}
Promise.all(Array.from({ length: 6 }, write)).then(() => pool.end());
END
my $writer = start_program($db1, [ qw(setpriv --pdeathsig KILL node), "$c->{dir}/writer.js", $port, "$c->{dir}/stop" ]);

sub writes_on
{
	my ($name, @nodes) = @_;
	my $from = -s "$writer->{files}.out" || 0;
	my $ports = join ' ', sort map { $_->{port} } @nodes;
	return ok(PaxosCluster::poll($name, sub {
		my @written = substr(slurp("$writer->{files}.out"), $from) =~ /^\d+ (\d+)\n/mg;
		die 'the last errors: ' . substr(slurp("$writer->{files}.err"), -500) . "\n" if @written < 100;
		return join(' ', sort { $a cmp $b } uniq @written[ -100 .. -1 ]) eq $ports;
	}), $name);
}
writes_on('it writes on all nodes', $c->nodes);

# ---- drained, with a transaction that outlasts the checks that would mark the server down ----
my ($open, $drained);
{
	my $wait = "\\! until [ -e $c->{dir}/go ] || [ ! -d $c->{dir} ]; do sleep 0.05; done";
	$open = start_program($db1, [ qw(setpriv --pdeathsig KILL psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -d app -p), $port ],
		input => "BEGIN; INSERT INTO visit VALUES (0);\n$wait\nCOMMIT;", env => { PGAPPNAME => 'long' });
	$drained = PaxosCluster::poll('the transaction is open', sub {
		(grep { $_->sql(q{SELECT count(*) FROM pg_stat_activity WHERE application_name = 'long' AND query ~ 'INSERT'}) } $c->nodes)[0];
	});
}
my $drain = start_program($drained, [qw(paxosctl drain --drain-timeout 10min)]);
balancer_sees(join(' ', map { $_ == $drained ? 'NOLB' : 'UP' } $c->nodes), 'a draining node gets no new clients');
writes_on('it writes on the others', grep { $_ != $drained } $c->nodes);
spew("$c->{dir}/go", '');
is(finish_program($open)->{code}, 0, 'an open transaction on that node commits');
is(finish_program($drain)->{code}, 0, 'the node is drained');
ctl_ok($drained, ['undrain'], 'undrain');
writes_on('it writes on all nodes again', $c->nodes);

# ---- the leader is killed, and replaced ----
my $lost = $c->await_leader;
my @survivors = grep { $_ != $lost } $c->nodes;
$lost->kill9;
balancer_sees(join(' ', map { $_ == $lost ? 'DOWN' : 'UP' } $c->nodes), 'a killed node is taken out');
writes_on('it writes on the survivors', @survivors);
$manual->erase($lost);
writes_on('... and not on an empty server in its place', @survivors);
join_cluster($lost, ctl_ok($survivors[0], [ 'replace', "db$lost->{number}" ], 'replace')->{out}, '--name', "db$lost->{number}");
writes_on('it writes on the replacement, too', $c->nodes);

spew("$c->{dir}/stop", '');
my $r = finish_program($writer);
is($r->{code}, 0, 'the program has survived') or diag($r->{err});
my @acknowledged = (0, $r->{out} =~ /^(\d+) /mg);
note(scalar(@acknowledged) . ' rows; errors: ' . join('; ', uniq $r->{err} =~ /^\d+ (.*)/mg));
for my $n ($c->nodes)
{
	my %stored = map { $_ => 1 } split /\n/, $n->sql('TABLE visit');
	is(join(' ', grep { !$stored{$_} } @acknowledged), '', "db$n->{number} has every acknowledged row");
}

done_testing;
