# The error that is remembered under a request ID shows no value to a role that cannot read the table
# (src/formats/tables/readable.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql(<<'END');
CREATE ROLE nobody LOGIN;
CREATE TABLE secret (id int PRIMARY KEY, v text, n int, CHECK (n = 0 OR v::int > 0)) USING paxos;
INSERT INTO secret VALUES (1, 'swordfish', 0);
END

my %calls = (
	paxos_txn => q{'[]', '[{"op": "update", "table": "secret", "key": {"id": 1}, "set": {"n": 1}}]', '[]'},
	paxos_update_if => q{'secret', '{"id": 1}', '{"n": 1}', '{}'});
for my $function (sort keys %calls)
{
	my $id = $n->sql('SELECT gen_random_uuid()');
	my $outcome = "SELECT * FROM paxos_outcome('$id')";
	like($n->try("SELECT $function($calls{$function}, '$id')")->{err}, qr/22P02: .*swordfish/, "$function: the error quotes the row");
	like($n->sql($outcome), qr/swordfish/, 'a superuser can look it up');
	like($n->sql($outcome, user => 'nobody'), qr/22P02\|the command failed; its message requires/, 'another role gets the SQLSTATE only');
	like($n->try("SELECT $function($calls{$function}, '$id') LIMIT 1", user => 'nobody')->{err},
		qr/22P02: the command failed; its message requires/, 'also when it uses the ID again');
}

done_testing();
