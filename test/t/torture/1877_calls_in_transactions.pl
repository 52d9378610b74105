# The torture's clients on tables with a trigger and a foreign key, where every call is a transaction: their history is
# linearizable while servers are killed and stopped, and retries with a request id take effect once (src/features/keyed/call_sql.c).
# Takes long.
use strict;
use warnings;
use File::Basename;
use PaxosCluster;
use Test::More;

my $torture = dirname(__FILE__) . '/../../torture';
my $history = dirname(__FILE__) . '/../../history';
for ($torture, $history) { system('make', '-s', '-C', $_) == 0 or BAIL_OUT("make -C $_ failed"); }

my $c = PaxosCluster->new(nodes => 3);
my $dir = $c->{dir};
my @conninfos = map { ('--conninfo', $_->conninfo) } $c->nodes;
my $leader = $c->await_followers;
open my $f, '>', "$dir/nodes" or BAIL_OUT("$dir/nodes: $!");
print {$f} join("\t", $_->{number}, $_->logfile, $_->conninfo, ''), "\n" for $c->nodes;
close $f or BAIL_OUT("$dir/nodes: $!");

is(system("$torture/build/workload", '--setup', @conninfos), 0, 'tables are made');
$leader->sql(<<'SQL' . join '', map { <<"TABLE" } qw(note account));
CREATE TABLE branch (id int PRIMARY KEY) USING paxos;
INSERT INTO branch VALUES (1);
CREATE FUNCTION count_change() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.changes := OLD.changes + 1; RETURN NEW; END';
SQL
ALTER TABLE torture_$_ ADD changes int DEFAULT 0, ADD branch int DEFAULT 1;
ALTER TABLE torture_$_ ADD FOREIGN KEY (branch) REFERENCES branch;
CREATE TRIGGER count_change BEFORE UPDATE ON torture_$_ FOR EACH ROW EXECUTE FUNCTION count_change();
TABLE
$c->await_equal;

my $pid = open my $clients, '-|', "$torture/build/workload", '--history', "$dir/history", '--seed', 5, '--clients', 3, '--think', 2, @conninfos
  or BAIL_OUT("workload: $!");

sub records { my ($like) = @_; return scalar grep {/$like/} split /\n/, PaxosCluster::Node::slurp("$dir/history"); }

sub go_on
{
	my $done = records(qr/^f .* ok/);
	return PaxosCluster::poll('operations succeed', sub { records(qr/^f .* ok/) > $done + 300 });
}

my $round = 0;
while (++$round <= 3 || !records(qr/^f .* unknown/))
{
	go_on();
	$leader = $c->await_followers;
	my $victim = $round == 2 ? (grep { $_ != $leader } $c->nodes)[0] : $leader;
	$round == 3 ? $victim->sigstop : $victim->kill9;
	go_on();
	$round == 3 ? $victim->sigcont : $victim->start;
}
go_on();
kill 'TERM', $pid;
my @figures = <$clients>;
ok(close $clients, 'every kind of operation succeeded') or diag(@figures);
cmp_ok($c->await_followers->sql('SELECT sum(changes) FROM torture_account'), '>', 0, 'the trigger has fired');

local $ENV{PAXOS_BINDIR} = $PaxosCluster::BINDIR;
open my $verify, '-|', $^X, "$torture/verify", '--dir', $dir, '--hist', "$history/build/hist", '--patience', 60, "$dir/history" or BAIL_OUT("verify: $!");
my @said = <$verify>;
ok(close $verify, 'the history is linearizable, and all nodes agree with it') or diag(grep { !/^ok / } @said);

done_testing;
