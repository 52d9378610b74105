# The error about a value that cannot be replicated does not quote it (src/formats/values/value_check.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE DOMAIN code AS text',
  'CREATE TABLE item (id code PRIMARY KEY, n int, c code)', q{INSERT INTO item VALUES ('1', 0, 'secret')},
  'GRANT SELECT (n), UPDATE (n) ON item TO app', 'ALTER DOMAIN code ADD CHECK (VALUE::int > 0) NOT VALID';

my $error = $n->try('UPDATE item SET n = 1', user => 'app')->{err};
like($error, qr/22000: value of type code cannot be stored/, 'an UPDATE keeps a value that a later constraint cannot evaluate');
unlike($error, qr/secret/, 'the client is not shown the hidden column');
like($n->log_since(0), qr/DETAIL: .*"secret"/, 'the server log has the reason');

$n->sql($_) for 'ALTER DOMAIN code DROP CONSTRAINT code_check', 'ALTER DOMAIN code ADD CHECK (VALUE::float8::text = VALUE) NOT VALID';
$error = $n->try('UPDATE item SET n = 1', user => 'app')->{err};
like($error, qr/22000: value of type code cannot be stored/, 'a constraint that depends on a setting');
unlike($error, qr/secret/, '... does not show the column either');

# The warnings of libxml quote the document.
my $parsed = q{(xpath('/a/text()', xmlparse(DOCUMENT s)))[1]::text};
for ([ 'xml', 'SELECT' ], [ 'text', "CREATE INDEX ON doc ((${parsed}::jsonb))" ])
{
	my ($type, $definition) = @$_;
	$n->sql($_) for "CREATE TABLE doc (id int PRIMARY KEY, n int, s $type)", $definition,
	  q{INSERT INTO doc VALUES (1, 0, '<a pin="secret" xml:space="keep">1</a>')}, 'GRANT UPDATE (n) ON doc TO app';
	my $result = $n->try('UPDATE doc SET n = 1; SHOW client_min_messages', user => 'app');
	is("$result->{err}$result->{out}", $n->sql('SHOW client_min_messages'), "no warning about a hidden column: $type, $definition");
	$n->sql('DROP TABLE doc');
}

done_testing;
