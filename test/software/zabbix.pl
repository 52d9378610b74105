# Zabbix's server in its own high-availability mode, with an instance on each node of a replicated
# database.  The instances choose the active one by locking rows of the table ha_node, every five
# seconds, and exit at an error that they do not expect.  The active one stores the values that it
# is sent, and raises events.  Its node is killed, and another instance takes over.
use strict;
use warnings;
use FindBin;
use lib $FindBin::Bin;
use Application qw(cluster serve in_three_rounds succeeds);
use IO::Socket::INET;
use JSON::PP;
use PaxosCluster;
use POSIX qw(WNOHANG);
use Program qw(spew start);
use Test::More;

plan skip_all => 'Zabbix is not installed' if !-x '/usr/sbin/zabbix_server';
local $ENV{PATH} = "$ENV{PATH}:/usr/sbin";

my $c = cluster();
my $first = $c->node(1);
succeeds("$_.sql is loaded", start($first, 'sh', '-c', 'zcat "$1" | "$2" -Xq -v ON_ERROR_STOP=1 "$3"', 'sh',
	"/usr/share/zabbix-server-pgsql/$_.sql.gz", "$PaxosCluster::BINDIR/psql", $first->conninfo . ' user=app'))
  for qw(schema images data);

# What a user would enter in the web interface: a host with an item that accepts values, and a
# trigger that fires at odd ones.  Nothing else is monitored.
$c->node(2)->sql(<<'END', user => 'app');
UPDATE hosts SET status = 1 WHERE status = 0;
UPDATE config SET ha_failover_delay = '15s';
INSERT INTO hosts (hostid, host, name, status) VALUES (900001, 'probe', 'probe', 0);
INSERT INTO items (itemid, hostid, type, value_type, name, key_) VALUES (900001, 900001, 2, 3, 'number', 'number');
INSERT INTO item_rtdata (itemid) VALUES (900001);
INSERT INTO triggers (triggerid, expression, description) VALUES (900001, 'bitand({900001},1)=1', 'odd');
INSERT INTO functions (functionid, itemid, triggerid, name, parameter) VALUES (900001, 900001, 900001, 'last', '$');
END

for my $node ($c->nodes)
{
	$node->{trapper} = PaxosCluster::free_port();
	spew($c, "zabbix$node->{number}.conf", join "\n", <<"END",
HANodeName=node$node->{number}
NodeAddress=127.0.0.1:$node->{trapper}
ListenIP=127.0.0.1
ListenPort=$node->{trapper}
DBHost=127.0.0.1
DBPort=$node->{port}
DBName=app
DBUser=app
AllowUnsupportedDBVersions=1
LogType=console
PidFile=$node->{dir}/zabbix.pid
SocketDir=$node->{dir}
END
		(map { "Start$_=0" } qw(Pollers PollersUnreachable Pingers Discoverers HTTPPollers ProxyPollers ODBCPollers)),
		(map { "Start$_=1" } qw(Trappers Preprocessors HistoryPollers Alerters LLDProcessors)), '');
	$node->{zabbix} = serve($node, 'zabbix_server', '--foreground', '--config', "$c->{dir}/zabbix$node->{number}.conf");
}

sub accepts
{
	my ($node, $value) = @_;
	my $socket = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $node->{trapper}) or return 0;
	my $request = encode_json({ request => 'sender data', data => [ { host => 'probe', key => 'number', value => "$value" } ] });
	print $socket pack('a5VV', "ZBXD\1", length $request, 0), $request;
	return join('', <$socket>) =~ /processed: 1;/;
}

my ($STANDBY, $ACTIVE) = (0, 3);
my ($active, $sent) = (undef, 0);
in_three_rounds($c, sub { $active }, sub {
	my ($round, @nodes) = @_;
	my $db = $nodes[-1];
	my $alive = join ', ', map { "'node$_->{number}'" } @nodes;

	# Each has to get through the locks from now on, too.
	my $since = time;
	$db->poll_sql("SELECT count(*) FILTER (WHERE status = $ACTIVE), count(*) FILTER (WHERE status = $STANDBY)
		FROM ha_node WHERE name IN ($alive) AND lastaccess > $since", '1|' . (@nodes - 1));
	$active = $c->node($db->sql("SELECT right(name, 1) FROM ha_node WHERE status = $ACTIVE"));
	pass("$round: one instance is active, and the others stand by");

	PaxosCluster::poll('the active instance accepts a value', sub { accepts($active, $sent + 1) && ++$sent }) for 1 .. 20;
	$db->poll_sql("SELECT count(*) >= $sent FROM events WHERE source = 0");
	is($db->sql('SELECT value FROM history_uint WHERE itemid = 900001 ORDER BY clock, ns'), join("\n", 1 .. $sent), "$round: every value is stored");
	is($db->sql('SELECT value FROM events WHERE source = 0 ORDER BY eventid'), join("\n", map { $_ % 2 } 1 .. $sent),
		"$round: problems and recoveries alternate");
	is(join(' ', grep { waitpid($_->{zabbix}, WNOHANG) != 0 } $c->nodes), '', "$round: no instance has exited");
});

is($c->same_everywhere('SELECT count(*), count(r_eventid) FROM problem WHERE source = 0', 'the nodes are equal'), join('|', ($sent / 2) x 2), 'every problem is resolved');

done_testing();
