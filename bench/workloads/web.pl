# What bench/web measures; see there.
use strict;
use warnings;
use List::Util qw(max shuffle sum0 uniq);
use PaxosCluster;

my $RTT_MS = $ENV{RTT_MS} // 20;
my $TURNS = $ENV{TURNS} // 3;
my $SECONDS = $ENV{SECONDS_EACH} // 3;
my $THINK_MS = $ENV{THINK_MS} // 0;
my $ROWS = 20_000;
my $OWN_ROWS = 4;
my @KINDS = qw(SELECT INSERT UPDATE COMMIT);
my @cases = @ARGV ? @ARGV : qw(ordered/new/linearizable ordered/own/linearizable interleaved/new/linearizable
  interleaved/own/linearizable interleaved/shared/linearizable interleaved/own/local);
m{^(?:ordered|interleaved)/(?:new|own|shared)/\w+$} or die "no case is called $_\n" for @cases;

STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

my $schema = <<"SQL";
CREATE TABLE account (id bigint PRIMARY KEY, name text NOT NULL, posts int NOT NULL DEFAULT 0);
CREATE TABLE topic (id bigint PRIMARY KEY, title text NOT NULL, posts int NOT NULL DEFAULT 0, changed timestamptz);
INSERT INTO account SELECT i, 'user ' || i FROM generate_series(1, $ROWS) i;
INSERT INTO topic SELECT i, 'topic ' || i FROM generate_series(1, $ROWS) i;
CREATE TABLE post (id bigserial PRIMARY KEY, topic bigint NOT NULL REFERENCES topic,
	author bigint NOT NULL REFERENCES account, body text NOT NULL);
CREATE INDEX ON post (topic, id);
CREATE TABLE activity (id bigserial PRIMARY KEY, account bigint NOT NULL REFERENCES account,
	post bigint NOT NULL REFERENCES post, at timestamptz NOT NULL DEFAULT now());
CREATE INDEX ON activity (account, id);
SQL

my $transaction = <<'SQL';
\set account random(:first, :last)
\set topic random(:first, :last)
\set other random(1, :rows)
\sleep :think ms
BEGIN;
SELECT * FROM account WHERE id = :account;
SELECT * FROM topic WHERE id = :topic;
SELECT * FROM post WHERE topic = :topic ORDER BY id DESC LIMIT 10;
SELECT name FROM account WHERE id = :other;
SELECT * FROM activity WHERE account = :account ORDER BY id DESC LIMIT 10;
INSERT INTO post (topic, author, body) VALUES (:topic, :account, repeat('text ', 40)) RETURNING id AS post \gset
INSERT INTO activity (account, post) VALUES (:account, :post);
UPDATE topic SET posts = posts + 1, changed = now() WHERE id = :topic;
UPDATE account SET posts = posts + 1 WHERE id = :account;
COMMIT;
SQL

my $script = "$ENV{PAXOS_WORK}/web.sql";
open my $file, '>', $script or die "$script: $!\n";
print {$file} $transaction;
close $file or die "$script: $!\n";

my $c = PaxosCluster->new(nodes => 3, relay => 1, impatient => 1, conf => 'shared_buffers = 128MB');

sub set_delay
{
	my ($ms) = @_;
	my @links;
	for my $from (1 .. 3) { push @links, map { "$from>$_=" . $ms / 2 . ',0' } grep { $_ != $from } 1 .. 3; }
	$c->relay_command('rules ' . ($ms ? "@links" : ''));
	return;
}

# First, because a node that answers later than it used to counts as slow.
set_delay($RTT_MS);
$c->node(1)->sql('SELECT paxos_replicate_database()');
for my $mode (uniq map { m{^(\w+)} } @cases)
{
	$c->await_followers->sql("CREATE SCHEMA $mode; SET search_path = $mode; SET paxos.sequences = $mode;
		SET paxos.statement_timeout = '10min'; $schema");
}
$c->await_equal;
$_->sql('VACUUM ANALYZE') for $c->nodes;

sub start_client
{
	my ($case, $node, $seconds) = @_;
	my ($sequences, $rows, $reads) = split m{/}, $case;
	my $own = 3 * $OWN_ROWS + ($node->id - 1) * $OWN_ROWS;
	my ($first, $last) = @{ { new => [ 1, $ROWS ], own => [ $own + 1, $own + $OWN_ROWS ], shared => [ 1, 3 * $OWN_ROWS ] }->{$rows} };
	local $ENV{PGOPTIONS} = "-c search_path=$sequences -c paxos.read_consistency=$reads";
	open my $output, '-|', "$PaxosCluster::BINDIR/pgbench", qw(-n -r -M extended -T), $seconds, '-f', $script,
	  "-Dfirst=$first", "-Dlast=$last", "-Drows=$ROWS", "-Dthink=$THINK_MS", $node->conninfo
	  or die "pgbench: $!\n";
	return $output;
}

# The mean milliseconds of a transaction, by the kind of statement.
sub finish_client
{
	my ($output) = @_;
	my $said = do { local $/ = undef; <$output> };
	close $output or die "pgbench has failed:\n$said\n";
	$said =~ /number of failed transactions: 0 / or die "transactions have failed:\n$said\n";
	my %ms;
	$ms{$_} = sum0($said =~ /^ +([\d.]+) +\d+ +$_/mg) for @KINDS;
	$ms{all} = sum0($said =~ /^ +([\d.]+) +\d+ +[A-Z]/mg);
	return \%ms;
}

# The same for each node.
sub run_clients
{
	my ($case, $seconds) = @_;
	my @running = map { start_client($case, $_, $seconds) } $c->nodes;
	return map { finish_client($_) } @running;
}

# For each case and each role of a node, the result of the median turn.
sub measure
{
	my ($n_turns, $seconds) = @_;
	my %turns;
	for my $case (map { shuffle @cases } 1 .. $n_turns)
	{
		run_clients($case, $seconds);    # to warm up
		my @results = run_clients($case, $seconds);
		my $leader = $c->await_leader;
		push @{ $turns{ $case . ($_ == $leader ? '/leader' : '/follower') } }, shift @results for $c->nodes;
	}
	return map { $_ => (sort { $a->{all} <=> $b->{all} } @{ $turns{$_} })[ @{ $turns{$_} } / 2 ] } keys %turns;
}

my %far = measure($TURNS, $SECONDS);
set_delay(0);
my %near = measure(1, 1);

print "Round trips of $RTT_MS ms\n\n| sequences | rows | reads | at | transaction | selects | inserts | updates | commit |\n",
  "| --- | --- | --- | --- | ---: | ---: | ---: | ---: | ---: |\n";
for my $row (map { ("$_/leader", "$_/follower") } @cases)
{
	my @trips = map { sprintf '%.1f', max(0, $far{$row}{$_} - $near{$row}{$_}) / $RTT_MS } 'all', @KINDS;
	print '| ', join(' | ', split(m{/}, $row), @trips), " |\n";
}
