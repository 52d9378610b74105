# While slots are in flight, a distant node locks a row during the wait of its read (src/features/reads/point_read.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1, conf => "paxos.lease_reads = always\npaxos.election_timeout = '4s'\n");
my $leader = $c->await_followers;
my ($far) = grep { $_ != $leader } $c->nodes;
$leader->sql(<<'SQL');
CREATE TABLE item (id int PRIMARY KEY, n int) USING paxos;
CREATE TABLE noise (n int) USING paxos;
INSERT INTO item VALUES (1, 0);
CREATE PROCEDURE make_noise() LANGUAGE plpgsql AS 'BEGIN LOOP INSERT INTO noise VALUES (1); COMMIT; END LOOP; END';
SQL
$c->await_equal;
$c->relay_command('rules ' . join ' ', map { ($leader->id . ">$_=15,0", "$_>" . $leader->id . '=15,0') } grep { $_ != $leader->id } 1 .. 3);
my @writers = map { $leader->start_sql('CALL make_noise()') } 1 .. 3;

my ($near, $session) = map { $_->session } $leader, $far;
$session->query('SET log_min_messages = debug1');
for my $statement ('SELECT n FROM item WHERE id = 1 FOR UPDATE', 'UPDATE item SET n = n WHERE id = 1 RETURNING n')
{
	my $since = $far->log_size;
	my @old;
	PaxosCluster::poll("it happens three times: $statement", sub {
		my $n = $near->query('UPDATE item SET n = n + 1 WHERE id = 1 RETURNING n');
		$session->query('BEGIN');
		my $seen = $session->query($statement);
		$session->query('COMMIT');
		push @old, $seen if $seen != $n;
		return (() = $far->log_since($since) =~ /the row was locked before the wait/g) >= 3;
	});
	is("@old", '', "the row is the newest: $statement");
}

$leader->sql(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query LIKE 'CALL make_noise%'});
$leader->finish_sql($_) for @writers;
done_testing;
