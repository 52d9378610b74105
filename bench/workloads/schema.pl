# What bench/schema measures; see there.
use strict;
use warnings;
use Bench qw(quantile synchronous_postgres);
use List::Util qw(sum0);
use PaxosCluster;
use POSIX qw(sysconf _SC_CLK_TCK);

my $TABLES = $ENV{TABLES} // 100;
my $ROUNDS = $ENV{ROUNDS} // 3;

my $conf = "shared_buffers = 128MB\nmax_locks_per_transaction = 256\n";
STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

# A table of a web application, with what usually belongs to one.
sub table_with_its_objects
{
	my ($i) = @_;
	my $parent = int($i / 2) || 1;
	my $sql = <<"SQL";
CREATE TABLE t$i (id bigserial PRIMARY KEY, parent_id bigint, name varchar(255) NOT NULL, body text, state state NOT NULL DEFAULT 'new',
    amount numeric(12, 2) CHECK (amount >= 0), options jsonb NOT NULL DEFAULT '{}', created timestamptz NOT NULL DEFAULT now(), updated timestamptz);
CREATE INDEX ON t$i (parent_id);
CREATE UNIQUE INDEX ON t$i (name, state);
ALTER TABLE t$i ADD FOREIGN KEY (parent_id) REFERENCES t$parent ON DELETE CASCADE;
SQL
	$sql .= "COMMENT ON TABLE t$i IS 'Table $i';\nALTER TABLE t$i ADD COLUMN note text;\nINSERT INTO t$i (name) VALUES ('first');\n" if $i % 4 == 0;
	$sql .= <<"SQL" if $i % 10 == 0;
CREATE FUNCTION touch$i() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.updated = now(); RETURN NEW; END';
CREATE TRIGGER touch BEFORE UPDATE ON t$i FOR EACH ROW EXECUTE FUNCTION touch$i();
CREATE VIEW v$i AS SELECT c.id, c.name, p.name AS parent FROM t$i c JOIN t$parent p ON p.id = c.parent_id;
GRANT SELECT ON v$i TO PUBLIC;
SQL
	return $sql;
}

my $schema = @ARGV ? "\\i $ARGV[0]\n" : join '', "CREATE TYPE state AS ENUM ('new', 'done');\n", map { table_with_its_objects($_) } 1 .. $TABLES;

# ---- systems: each returns its cluster and its servers, of which the first gets the schema ----

sub postgres { return synchronous_postgres(1, $conf); }

sub replicated
{
	my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, conf => $conf);
	my $leader = $c->await_followers;
	$leader->sql('SELECT paxos_replicate_database()');
	return ($c, $leader, grep { $_ != $leader } $c->nodes);
}

# ---- measuring -----------------------------------------------------------------------------

# Of all processes of the servers, including those that have exited.
sub processor_seconds
{
	my (@servers) = @_;
	my @ticks = map { (split ' ', PaxosCluster::slurp_line("/proc/$_/stat") =~ s/.*\) //sr)[ 11 .. 14 ] } map { $_->pids } @servers;
	return sum0(@ticks) / sysconf(_SC_CLK_TCK);
}

sub measure
{
	my ($system, $sql) = @_;
	my ($c, @servers) = $system->();
	my ($began, $processor) = (PaxosCluster::now(), processor_seconds(@servers));
	my $result = $servers[0]->finish_sql($servers[0]->start_sql($sql), 3600);
	my $figures = { seconds => PaxosCluster::now() - $began, processor => processor_seconds(@servers) - $processor };
	die "$result->{err}\n" if !$result->{ok};
	$c->stop_all;
	return $figures;
}

sub median
{
	my ($figure, @rounds) = @_;
	return quantile(0.5, map { $_->{$figure} } @rounds);
}

print "| transactions | PostgreSQL, s | replicated, s | ratio | PostgreSQL, processor s | replicated, processor s |\n",
  "| --- | ---: | ---: | ---: | ---: | ---: |\n";
for my $way ([ 'one for each statement', $schema ], [ 'one for all', "BEGIN;\n${schema}COMMIT;\n" ])
{
	my (@theirs, @ours);
	for (1 .. $ROUNDS)
	{
		push @theirs, measure(\&postgres, $way->[1]);
		push @ours, measure(\&replicated, $way->[1]);
	}
	my @seconds = map { median('seconds', @$_) } \@theirs, \@ours;
	printf "| %s | %.2f | %.2f | %.1f | %.2f | %.2f |\n", $way->[0], @seconds, $seconds[1] / $seconds[0],
	  map { median('processor', @$_) } \@theirs, \@ours;
}
