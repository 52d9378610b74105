# A role that has lost an extension does not keep it on another node (src/features/extensions/owner.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(keep_extensions_local create_local_extension);
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE former LOGIN; CREATE ROLE heir LOGIN; CREATE ROLE boss LOGIN IN ROLE former, heir',
  'GRANT CREATE ON DATABASE postgres TO former, heir; GRANT CREATE ON SCHEMA public TO former; CREATE SCHEMA closed';
keep_extensions_local($c);

sub owners
{
	my ($name) = @_;
	$c->await_equal;
	return join ' ', map { $_->sql("SELECT extowner::regrole FROM pg_extension WHERE extname = '$name'") || 'none' } $c->nodes;
}

create_local_extension([ $c->alive ], 'hstore', user => 'former');
$n2->sql('SET paxos.ddl = tables; CREATE FUNCTION added() RETURNS int RETURN 1; ALTER EXTENSION hstore ADD FUNCTION added', user => 'former');
$n1->sql('BEGIN; REASSIGN OWNED BY former TO postgres; ROLLBACK');
is(owners('hstore'), 'former former former', 'a rollback changes nothing');
$n1->sql('REASSIGN OWNED BY former TO heir', user => 'boss');
is(owners('hstore'), 'heir heir heir', 'REASSIGN OWNED of an ordinary role');
$n1->sql('REASSIGN OWNED BY heir TO postgres');
is(owners('hstore'), 'postgres postgres postgres', 'and of a superuser');
is($n2->try('DROP EXTENSION hstore CASCADE', user => 'former')->{sqlstate}, '42501', 'the former owner cannot drop it');
like($n1->try('ALTER EXTENSION hstore SET SCHEMA closed')->{err}, qr/added.*belongs to role/, 'what it has added is not moved');

create_local_extension([ $c->alive ], 'ltree', user => 'heir');
$n1->fails('DROP OWNED BY heir', '0A000', qr/on this node only.*DROP EXTENSION/s, 'DROP OWNED would drop it on one node');
is(owners('ltree'), 'heir heir heir', '... and has no effect');
$n2->sql('DROP EXTENSION ltree');
is(owners('ltree'), 'none none none', 'and its hint works');

create_local_extension([ $c->alive ], $_, user => 'former') for q{citext VERSION '1.4'}, 'ltree';
$n3->sql('SET paxos.ddl = tables; CREATE TABLE own (path ltree) USING heap');
$c->misses_the_log($n3, sub { $n1->sql($_) for 'REASSIGN OWNED BY former TO heir', map { "ALTER EXTENSION citext $_" } 'UPDATE', 'SET SCHEMA closed' });
is(owners('citext'), 'heir heir heir', 'a snapshot brings the owner');
my $place = q{SELECT extversion, extnamespace::regnamespace FROM pg_extension WHERE extname = 'citext'};
is($n3->sql($place), $n1->sql($place), 'with a new version and schema');
is(owners('ltree'), 'heir heir postgres', 'but gives no role control over local objects');

done_testing;
