# No row that a writer can store keeps the readers of a change feed from reading on (src/formats/values/row_json.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, initdb => ['--encoding=SQL_ASCII']);
my ($n) = $c->nodes;
my %writer = (user => 'writer');
$n->sql($_) for 'CREATE ROLE writer LOGIN', 'CREATE TABLE event (id int PRIMARY KEY, doc json) USING paxos',
  'GRANT SELECT, INSERT ON event TO writer', q{SELECT paxos_record_changes('event', '1 hour')};

sub is_returned_as_string
{
	my ($doc, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $since = $n->sql('SELECT paxos_snapshot_position()');
	$n->sql("BEGIN; INSERT INTO event SELECT count(*), ($doc)::json FROM event; COMMIT", %writer);
	$n->sql(q{INSERT INTO event SELECT count(*), '1' FROM event}, %writer);
	return is($n->sql("SELECT jsonb_typeof(new) FROM paxos_changes('event', $since) WHERE op = 'I'"), "string\nobject", $name);
}

is_returned_as_string(q{'"\u00e9"'}, 'an escape that the encoding lacks');
is_returned_as_string(q{'[' || repeat('0,', 17000000) || '0]'}, 'an array with more elements than jsonb can parse');

my $result = $n->try(q{SELECT applied, previous IS NULL FROM paxos_update_if('event', '{"id": 0}', '{"doc": 1}', '{}')});
is($result->{out}, 't|t', 'a keyed function that has changed such a row does not report a failure');
done_testing;
