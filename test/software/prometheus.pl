# Prometheus and postgres_exporter with the files of monitoring/: three nodes are scraped, every query of
# the dashboard has something to show, and a fault raises its alert, which ends with it.  The collector for
# sql_exporter, which Debian does not have, has the same metrics from the same queries.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use JSON::PP;
use PaxosCluster;
use Test::More;
use Watched;

plan skip_all => 'Prometheus and postgres_exporter are not installed' if !Watched::is_installed();
my $files = "$FindBin::RealBin/../../monitoring";

is(system("promtool check rules $files/alerts.yml >/dev/null"), 0, 'promtool accepts the rules');
is(system("promtool test rules $FindBin::RealBin/alerts.test.yml"), 0, 'each alert comes when it has to, and not before');

my ($yaml) = PaxosCluster::Node::slurp("$FindBin::RealBin/../../docs/monitoring.md") =~ /^```yaml\n(rule_files.*?)^```/ms or die "docs/monitoring.md has no prometheus.yml\n";
my $c = PaxosCluster->new(nodes => 3, relay => 1);
Watched::spew("$c->{dir}/prometheus.yml", $yaml =~ s{alerts\.yml}{$files/alerts.yml}r);
is(system("promtool check config $c->{dir}/prometheus.yml >/dev/null"), 0, '... and the configuration that the manual shows');
my $leader = $c->await_followers;
my $p = Watched->new($c, $files);
my ($n, $other) = grep { $_ != $leader } $c->nodes;

# ---- the dashboard --------------------------------------------------------------------------------------------
$n->sql('CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos; INSERT INTO t VALUES (1, 0)');
my @writers = map { $_->start_sql(join "\n", ('UPDATE t SET v = v + 1 WHERE id = 1; BEGIN; UPDATE t SET v = v + 1; COMMIT;') x 200) } $n, $other;
my $dashboard = decode_json(PaxosCluster::Node::slurp("$files/grafana-dashboard.json"));
my @queries = map { my $panel = $_; map { [ $panel->{title}, $_->{expr} ] } @{ $panel->{targets} } } @{ $dashboard->{panels} };
cmp_ok(scalar(@queries), '>=', 20, 'the dashboard has ' . @queries . ' queries');
for (@queries)
{
	my ($title, $query) = @$_;
	$query =~ s/\$job\b/paxos/g;
	$query =~ s/\$__rate_interval/5s/g;
	my $shown = PaxosCluster::poll($query, sub { scalar(grep { $_->{value}[1] ne 'NaN' } @{ $p->query($query) }) });
	pass("$title: $shown curves");
}
$n->finish_sql($_) for @writers;

# ---- the same metrics for sql_exporter ------------------------------------------------------------------------------
# Names, labels and values come from the queries there as sql_exporter takes them.
my %of;
{
	my $text = PaxosCluster::Node::slurp("$files/sql_exporter.collector.yml");
	my %query = $text =~ /^  - query_name: (\w+)\n    query: \|\n((?:      .*\n)+)/mg;
	while ($text =~ /^  - \{metric_name: (\w+), type: (\w+), .*?(?:key_labels: \[(.*?)\], )?values: \[(\w+)\], query_ref: (\w+)\}$/mg)
	{
		my ($metric, $type, $labels, $value, $query) = ($1, $2, $3 // '', $4, $5);
		my $row = $labels ? "concat_ws(',', " . join(', ', map { qq('$_="' || "$_" || '"') } split /, /, $labels) . ")" : "'none'";
		$of{$metric} = [ $type, map { split /\n/, $_, -1 } $n->sql("SELECT DISTINCT $row FROM ($query{$query}) q WHERE $value IS NOT NULL ORDER BY 1", user => 'exporter') ];
	}
}
my $said = $p->metrics($n);
my %type = $said =~ /^# TYPE (paxos_\w+) (\w+)$/mg;
my %labels;
while ($said =~ /^(paxos_\w+)\{(.*?)\} /mg)
{
	my ($metric, $labels) = ($1, $2);
	push @{ $labels{$metric} }, join(',', sort grep { !/^server=/ } split /,/, $labels) || 'none';
}
my $passing = qr/^paxos_(alarm_raised|waiting_sessions)$/;    # there are some, or not
is(join("\n", grep { !/$passing/ } sort keys %of), join("\n", grep { !/$passing/ } sort keys %type), 'sql_exporter has the same metrics');
for my $metric (grep { !/$passing/ } sort keys %type)
{
	my ($type, @there) = @{ $of{$metric} };
	is(join(' ', $type, sort map { join ',', sort split /,/ } @there), join(' ', $type{$metric}, sort @{ $labels{$metric} }), "$metric: type and labels");
}

# ---- faults --------------------------------------------------------------------------------------------------------------
sub alerts { my ($like, $name) = @_; my $now; PaxosCluster::poll($name, sub { $now = $p->firing; $now =~ $like }); pass("$name: $now"); return }

# The instances for which the dashboard's panel shows 1.
sub panel
{
	my ($title, @nodes) = @_;
	my ($query) = map { $_->[1] =~ s/\$job\b/paxos/gr } grep { $_->[0] eq $title } @queries;
	my $expected = join ' ', sort map { "db$_->{number}" } @nodes;
	PaxosCluster::poll("$title: $expected",
		sub { join(' ', sort map { $_->{metric}{instance} } grep { $_->{value}[1] == 1 } @{ $p->query($query) }) eq $expected });
	return pass("the panel \"$title\" shows: $expected");
}

alerts(qr/^(?!.*(Away|NoWrites|Alarm|Unreachable|Tolerated|Login))/, 'all is well');
panel($_) for 'Unreachable members', 'No further failure tolerated', 'Failed logins';
$other->kill9;
alerts(qr/^(?!.*(Alarm|Login)).*\bPaxosMemberUnreachable\b.*\bPaxosNoFailureTolerated\b/, 'the survivors of a node raise their alarms');
panel($_, $leader, $n) for 'Unreachable members', 'No further failure tolerated';
alerts(qr/\bPaxosMemberAway\b/, 'a node is killed');
is(scalar(@{ $p->query('paxos_can_write == 1') }), 2, '... and two take writes');
$n->kill9;
alerts(qr/\bPaxosNoWrites\b/, 'the majority is lost');
$leader->sql('ALTER ROLE node NOLOGIN');
$leader->sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'node'");    # its connections to itself
$_->start for $n, $other;
alerts(qr/\bPaxosLoginFailed\b/, 'they return, and cannot log in to the third');
panel('Failed logins', $c->nodes);
$leader->sql('ALTER ROLE node LOGIN');
alerts(qr/^(?!.*(Away|NoWrites|Unreachable|Tolerated|Login))/, 'they are back');
$other->conf('paxos.allow_fsync_off = off');
$other->reload;
alerts(qr/\bPaxosAlarm\b/, 'a node is fenced');

done_testing;
