# What bench/orders measures; see there.  Each argument is NAME=BINDIR.
use strict;
use warnings;
use Bench qw(quantile);
use List::Util qw(max);
use PaxosCluster;

my $RTT_MS = $ENV{RTT_MS} // 20;
my $TURNS = $ENV{TURNS} // 3;
my $WAREHOUSES = 20;
my $ITEMS = 500;
my $PGBENCH = "$PaxosCluster::BINDIR/pgbench";

STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

my $schema = <<"SQL";
CREATE TABLE warehouse (w int PRIMARY KEY, tax numeric NOT NULL DEFAULT 0.1);
CREATE TABLE district (w int REFERENCES warehouse, d int, next_order int NOT NULL DEFAULT 1, PRIMARY KEY (w, d));
CREATE TABLE customer (w int, d int, c int, discount numeric NOT NULL DEFAULT 0, PRIMARY KEY (w, d, c), FOREIGN KEY (w, d) REFERENCES district);
CREATE TABLE item (i int PRIMARY KEY, price numeric NOT NULL DEFAULT 9.99);
CREATE TABLE stock (w int REFERENCES warehouse, i int REFERENCES item, quantity int NOT NULL DEFAULT 1000, PRIMARY KEY (w, i));
CREATE TABLE orders (w int, d int, o int, c int NOT NULL, entered timestamptz NOT NULL DEFAULT now(),
	PRIMARY KEY (w, d, o), FOREIGN KEY (w, d, c) REFERENCES customer);
CREATE TABLE new_order (w int, d int, o int, PRIMARY KEY (w, d, o), FOREIGN KEY (w, d, o) REFERENCES orders);
CREATE TABLE order_line (w int, d int, o int, number int, i int NOT NULL, amount numeric NOT NULL,
	PRIMARY KEY (w, d, o, number), FOREIGN KEY (w, d, o) REFERENCES orders, FOREIGN KEY (w, i) REFERENCES stock);
CREATE TABLE event (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), batch int NOT NULL, seen boolean);
CREATE INDEX ON event (batch);
CREATE TABLE other (id int PRIMARY KEY);
INSERT INTO warehouse SELECT generate_series(1, $WAREHOUSES);
INSERT INTO district SELECT w, generate_series(1, 10) FROM warehouse;
INSERT INTO customer SELECT w, d, generate_series(1, 5) FROM district;
INSERT INTO item SELECT generate_series(1, $ITEMS);
INSERT INTO stock SELECT w, i FROM warehouse, item;
INSERT INTO other SELECT generate_series(1, 200);
SQL

my $lines = join '', map { <<"SQL" } 1 .. 10;
\\set i random(1, $ITEMS)
SELECT price FROM item WHERE i = :i \\gset
UPDATE stock SET quantity = quantity - 1 WHERE w = :w AND i = :i;
INSERT INTO order_line VALUES (:w, :d, :o, $_, :i, :price);
SQL

my %scripts = (
	order => <<"SQL",
\\set w random(1, $WAREHOUSES)
\\set d random(1, 10)
\\set c random(1, 5)
BEGIN;
SELECT discount, tax FROM customer JOIN warehouse USING (w) WHERE w = :w AND d = :d AND c = :c;
UPDATE district SET next_order = next_order + 1 WHERE w = :w AND d = :d RETURNING next_order AS o \\gset
INSERT INTO orders VALUES (:w, :d, :o, :c);
INSERT INTO new_order VALUES (:w, :d, :o);
${lines}COMMIT;
SQL
	insert => "BEGIN;\nINSERT INTO event (batch) SELECT :batch FROM generate_series(1, 100);\nCOMMIT;\n",
	update => "BEGIN;\nUPDATE event SET seen = true WHERE batch = :batch;\nCOMMIT;\n",
	delete => "BEGIN;\nDELETE FROM event WHERE batch = :batch;\nCOMMIT;\n",
	lock => "\\set w random(1, $WAREHOUSES)\n\\set i random(1, $ITEMS)\nBEGIN;\nUPDATE stock SET quantity = 0 WHERE w = :w AND i = :i;\nROLLBACK;\n",
	busy => "BEGIN;\nSELECT count(*) FROM (SELECT FROM other FOR UPDATE) t;\nROLLBACK;\n",
	write => "INSERT INTO event (batch) VALUES (0);\n");

# As Percona's sysbench-tpcc does it.
$scripts{locking} = $scripts{order} =~ s/^UPDATE (\w+) SET .* (WHERE w = :w AND \w+ = :\w+)/SELECT FROM $1 $2 FOR UPDATE;\n$&/mgr;
my @cases = (
	[ order => 8, 'a new order' ],
	[ locking => 8, 'the same with `FOR UPDATE` before each `UPDATE`' ],
	[ insert => 1, '`INSERT` of 100 rows' ],
	[ update => 1, '`UPDATE` of 100 rows' ],
	[ delete => 1, '`DELETE` of 100 rows' ]);

for my $name (keys %scripts)
{
	open my $file, '>', "$ENV{PAXOS_WORK}/$name.sql" or die "$name.sql: $!\n";
	print {$file} $scripts{$name};
	close $file or die "$name.sql: $!\n";
}

sub set_delay
{
	my ($c, $ms) = @_;
	my @links;
	for my $from (1 .. 3) { push @links, map { "$from>$_=" . $ms / 2 . ',0' } grep { $_ != $from } 1 .. 3; }
	$c->relay_command('rules ' . ($ms ? "@links" : ''));
	return;
}

sub start_cluster
{
	my ($bindir) = @_;
	my $c = PaxosCluster->new(nodes => 3, relay => 1, $bindir ? (builds => [ ($bindir) x 3 ]) : ());
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	$c->await_followers->sql($schema);
	$c->await_equal;
	$_->sql('ANALYZE') for $c->nodes;
	return $c;
}

# The mean milliseconds of so many transactions.
sub run_client
{
	my ($node, $name, $n, $batch) = @_;
	open my $output, '-|', $PGBENCH, qw(-n -M extended -t), $n, '-f', "$ENV{PAXOS_WORK}/$name.sql", "-Dbatch=$batch", $node->conninfo
	  or die "pgbench: $!\n";
	my $said = do { local $/ = undef; <$output> };
	close $output or die "pgbench has failed:\n$said\n";
	return $said =~ /failed transactions: 0 .*latency average = ([\d.]+) ms/s ? $1 : die "transactions have failed:\n$said\n";
}

sub start_busy_client
{
	my ($node, $name, $clients) = @_;
	my $pid = fork // die "fork: $!\n";
	return $pid if $pid;
	open STDOUT, '>', '/dev/null' or POSIX::_exit(127);
	exec $PGBENCH, qw(-n -T 600 -c), $clients, '-R', 50 * $clients, '-f', "$ENV{PAXOS_WORK}/$name.sql", $node->conninfo or POSIX::_exit(127);
}

# The milliseconds of each case, or false if the lock manager has moved.
my $batch = 0;
sub try_turn
{
	my ($c, $delay_ms) = @_;
	my $leader = $c->await_leader;
	my ($far) = grep { $_ != $leader } $c->nodes;
	my @busy = (start_busy_client($leader, 'busy', 1), $ENV{WRITER} ? start_busy_client($leader, 'write', 4) : ());
	my $is_manager = sub { $far->sql('SELECT paxos.row_lock_manager()') == $leader->id };
	my (%ms, $stayed);
	my $done = eval {
		set_delay($c, 0);
		PaxosCluster::poll('the leader grants the locks', $is_manager);
		run_client($far, 'order', 20, ++$batch);    # until the node has a read lease, and keeps the locks of foreign keys
		set_delay($c, $delay_ms);
		%ms = map { $_->[0] => run_client($far, @$_[ 0, 1 ], $batch) } @cases, [ lock => 40 ];
		$stayed = $is_manager->();
		1;
	};
	my $error = $@;
	kill 'TERM', @busy;
	waitpid $_, 0 for @busy;
	die $error if !$done;    ## no critic (RequireCarping)
	return $stayed && \%ms;
}

# On a busy machine the leader's client can stall, and the follower then takes over.
sub turn
{
	my @arguments = @_;
	for (1 .. 5)
	{
		my $ms = try_turn(@arguments);
		return $ms if $ms;
	}
	die "the lock manager keeps moving\n";
}

my @builds = map { /^(.*?)=(.*)$/ && { name => $1, cluster => start_cluster("$2") } } @ARGV;
for my $build ((@builds) x $TURNS)
{
	my $near = turn($build->{cluster}, 0);
	my $far = turn($build->{cluster}, $RTT_MS);
	push @{ $build->{$_} }, max(0, $far->{$_} - $near->{$_}) / ($far->{lock} - $near->{lock}) for keys %$far;
}

print "Round trips of $RTT_MS ms, with the commit\n\n| transaction | ", join(' | ', map { $_->{name} } @builds), " |\n| --- |", ' ---: |' x @builds, "\n";
for my $case (@cases)
{
	print "| $case->[2] | ", join(' | ', map { sprintf '%.1f', quantile(0.5, @{ $_->{ $case->[0] } }) } @builds), " |\n";
}
