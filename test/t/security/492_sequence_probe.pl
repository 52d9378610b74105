# While a dump is restored, setval() moves on past the rows that an interleaved sequence is about to run into
# (src/features/sequences/follow.c).  Any role can make its session look like a restore, and must not
# learn in that way which numbers are in a table that it cannot read.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => 'paxos.sequences = interleaved');
my $n = $c->node(1);

$n->sql(<<'END');
CREATE ROLE app LOGIN;
CREATE TABLE account (id serial PRIMARY KEY) USING paxos;
INSERT INTO account VALUES (500000);
GRANT UPDATE ON account_id_seq TO app;
END

# Does the sequence show that there is a row just above this number?
sub finds_row
{
	my ($number) = @_;
	my $out = $n->sql(<<"END", user => 'app');
SELECT set_config('search_path', '', false);
SET check_function_bodies = off;
SELECT setval('public.account_id_seq', $number);
SELECT nextval('public.account_id_seq') > 500000;
END
	return (split /\n/, $out)[-1];
}

is(finds_row(499_000), 'f', 'a role without SELECT finds no row');

$n->sql('GRANT SELECT ON account TO app');
is(finds_row(499_000), 't', 'with SELECT, the sequence moves past it');

$n->sql('ALTER TABLE account ENABLE ROW LEVEL SECURITY');
is(finds_row(499_000), 'f', 'but not if row-level security hides it');

$n->sql(<<'END');
DROP TABLE account;
SET paxos.ddl = 'all';
CREATE SEQUENCE account_id_seq;
CREATE TABLE account (id int DEFAULT nextval('account_id_seq')) USING paxos;
CREATE TABLE child (secret int DEFAULT nextval('account_id_seq')) INHERITS (account) USING paxos;
GRANT SELECT ON account TO app;
GRANT UPDATE ON account_id_seq TO app;
INSERT INTO child VALUES (1, 500000);
END
is(finds_row(499_000), 'f', 'nor in a column that only a child has');
$n->sql('UPDATE child SET id = secret');
is(finds_row(499_000), 't', 'but in an inherited one');

done_testing;
