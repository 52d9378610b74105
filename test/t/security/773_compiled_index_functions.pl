# PL/pgSQL keeps the types of variables, and its plans, for the life of a process.  The function of an index never uses
# those that were made with other names or settings.  Its rows could fail on other nodes (src/features/gate/compiled_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql($_, user => 'guest') for 'CREATE DOMAIN amount AS int', q{CREATE TYPE size AS ENUM ('1', '2')};

my %bodies = (
	renamed => 'DECLARE a amount := v; BEGIN RETURN a; END',
	replaced => 'DECLARE s size := v; BEGIN RETURN length(s::text); END',
	hidden => 'DECLARE n int2 := v; BEGIN RETURN n; END',
	dated => q{BEGIN RETURN 1 / (extract(day FROM date '01/02/2020')::int - v::int); END});
for (sort keys %bodies)
{
	$n1->sql($_)
	  for "CREATE FUNCTION inner_$_(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS \$\$$bodies{$_}\$\$",
	  "CREATE FUNCTION outer_$_(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN inner_$_(v); END'",
	  "CREATE TABLE $_ (v text)", "CREATE INDEX ON $_ (outer_$_(v))", "GRANT ALL ON $_ TO guest";
}
$c->await_equal;

my $s = $n1->session(user => 'guest');
$s->query(q{SET paxos.statement_timeout = '10s'});

$s->query('CREATE DOMAIN pg_temp.int2 AS int');
is($s->query(q{SELECT inner_hidden('70000')}), 70000, 'a direct call uses a temporary type');
like($s->query(q{INSERT INTO hidden VALUES ('70000')}), qr/22003/, 'the index does not');

is($s->query(q{SELECT outer_dated('1')}), 1, 'a function has run for an index');
$s->query($_) for 'DISCARD PLANS', 'SET search_path = pg_catalog, public, pg_temp', q{SET DateStyle = 'ISO, DMY'};
is($s->query(q{SELECT inner_dated('2')}), -1, 'and is then planned with other settings');
like($s->query(q{INSERT INTO dated VALUES ('2')}), qr/22012/, 'the index does not use that plan');
$s->query('RESET search_path');

is($s->query(q{SELECT outer_renamed('1')}), 1, 'a session has compiled a function');
$n1->sql('ALTER DOMAIN amount RENAME TO quantity', user => 'guest');
like($s->query(q{INSERT INTO renamed VALUES ('1')}), qr/42704/, 'a row fails on its origin if the type has been renamed');
$s->close;

$n1->sql($_, user => 'guest')
  for q{INSERT INTO replaced VALUES ('1')}, 'DELETE FROM replaced', 'DROP TYPE size', q{CREATE TYPE size AS ENUM ('3')},
  q{INSERT INTO replaced VALUES ('3')};
is($c->same_everywhere('SELECT v FROM replaced', 'apply workers'), 3, 'use a type that has been created again');

done_testing();
