# Logical replication does not write to the internal tables (src/features/guard/logical_target.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, extension => 0, conf => "max_worker_processes = 16\nwal_retrieve_retry_interval = 200ms");
my $other = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nmax_wal_senders = 6\nmax_replication_slots = 6");
my ($n, $publisher) = ($c->node(1), $other->node(1));
my $connection = "CONNECTION 'host=127.0.0.1 port=$publisher->{port} user=postgres dbname=postgres'";
my $refused = qr/table "paxos.log_entry" is written by paxos_ext only/;

$_->sql(<<'END') for $n, $publisher;
CREATE TABLE plain (id int PRIMARY KEY);
CREATE SCHEMA paxos;
CREATE TABLE paxos.log_entry (slot bigint PRIMARY KEY, ballot bigint, chosen bool, value bytea);
END
$publisher->sql(<<'END');
INSERT INTO plain VALUES (1);
CREATE PUBLICATION plain FOR TABLE plain;
CREATE PUBLICATION internal FOR TABLE paxos.log_entry;
END

$n->sql("CREATE SUBSCRIPTION older $connection PUBLICATION internal, plain WITH (copy_data = false)");
$publisher->sql(q{INSERT INTO paxos.log_entry VALUES (900001, 1, false, '')});
$n->poll_sql('SELECT count(*) FROM paxos.log_entry', 1);
$n->sql('DROP SCHEMA paxos CASCADE');
$n->create_extension;
$c->form;
$publisher->sql(q{INSERT INTO paxos.log_entry VALUES (900002, 1, false, ''); INSERT INTO plain VALUES (2)});
$n->poll_sql('TABLE plain', 2);
is($n->sql('SELECT count(*) FROM paxos.log_entry WHERE slot = 900002'), 0, 'a worker does not take the log for an earlier table of its name');
$n->sql($_) for 'DROP SUBSCRIPTION older', 'TRUNCATE plain';

$n->sql("CREATE SUBSCRIPTION running $connection PUBLICATION plain");
$n->poll_sql('SELECT count(*) FROM plain', 2);
$n->fails('ALTER SUBSCRIPTION running ADD PUBLICATION internal WITH (copy_data = false)',
	'42501', $refused, 'an internal table cannot be added to a subscription');

$n->sql("CREATE SUBSCRIPTION new $connection PUBLICATION internal");
my $from = $n->log_size;
PaxosCluster::poll('the worker fails', sub { $n->log_since($from) =~ $refused });
is($n->sql('SELECT count(*) FROM paxos.log_entry WHERE slot = 900001'), 0, 'the worker of a subscription that has one does not start');
is($n->try($_)->{err}, '', $_) for 'ALTER SUBSCRIPTION new DISABLE', 'ALTER SUBSCRIPTION new SET (slot_name = NONE)';
$n->sql("DROP SUBSCRIPTION $_") for qw(new running);

done_testing;
