# A name in a comment of an index function gives its role no hold on a function that gets this name later
# (paxos_code_exact).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app';

sub function
{
	my ($name, $body) = @_;
	return "CREATE OR REPLACE FUNCTION $name(v text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT $body'";
}

$n->sql($_, user => 'app') for 'CREATE TABLE t (v text)', function('f', 'v /* later() */'), 'CREATE INDEX ON t (f(v))';
$n->sql(function('later', 'btrim(v)'));
is($n->try($_, user => 'app')->{sqlstate}, '42501', $_) for 'CREATE INDEX ON t (later(v))', function('f', 'later(v)');
is($n->try('REVOKE ALL ON FUNCTION later FROM PUBLIC')->{err}, '', 'the privilege can be revoked');
is($n->try(q{INSERT INTO t VALUES ('a')}, user => 'app')->{err}, '', 'and is not needed');
$c->await_equal;

$n->sql($_) for 'GRANT ALL ON FUNCTION later TO PUBLIC', function('f', 'later(v)');
is($n->try($_, user => 'app')->{err}, '', "with its owner's consent: $_") for function('f', 'later(v || v)'), 'CREATE INDEX ON t (f(v), v)';
is($n->try('REVOKE ALL ON FUNCTION later FROM PUBLIC')->{sqlstate}, '0A000', 'a call needs the privilege');
$c->await_equal;

done_testing;
