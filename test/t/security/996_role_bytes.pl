# Roles belong to the server, so their names and settings need not be valid in the encoding of the replicated database.
# Any role can give itself such a setting, which must not keep a superuser from replicating or altering it
# (src/features/roles/change.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
plan skip_all => 'all bytes are valid in this encoding' if $n1->sql('SHOW server_encoding') ne 'UTF8';
$n1->sql(q{CREATE DATABASE latin TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'});

sub in_latin
{
	my ($sql, $user) = @_;
	return $n1->sql($sql, database => 'latin', options => '-c paxos.ddl=tables', user => $user);
}

# No session has the value, because PostgreSQL 18 would report it, and libpq takes no such message.
sub set_path
{
	my ($role, $length) = @_;
	return in_latin("DO \$\$BEGIN PERFORM set_config('search_path', repeat(chr(233), $length), true); ALTER ROLE $role SET search_path FROM CURRENT; END\$\$", $role);
}

sub state_of
{
	my ($role) = @_;
	return $n2->sql_after_barrier("SELECT rolcanlogin, md5(rolconfig[1]) FROM pg_roles WHERE rolname = '$role'");
}

my $digest = in_latin(q{SELECT md5('search_path=' || chr(233))});

in_latin('CREATE ROLE app LOGIN; CREATE ROLE U&"caf\00e9" IN ROLE app');
set_path('app', 1);
is($n1->try('SELECT paxos_replicate_database()')->{sqlstate}, '00000', 'the database is replicated');
is(state_of('app'), "t|$digest", 'the setting arrives as it is');

in_latin('CREATE ROLE later LOGIN; CREATE ROLE large LOGIN');
set_path('later', 1);
is($n1->try('ALTER ROLE later NOLOGIN')->{sqlstate}, '00000', 'a superuser alters a local role');
is(state_of('later'), "f|$digest", 'which arrives with its setting');

set_path('large', 700_000);
like($n1->try('ALTER ROLE large NOLOGIN')->{err}, qr/\AWARNING: .*"search_path" of role "large" is too large(?!.*ERROR)/s,
	'such a value takes twice the room');
is(state_of('large'), 'f|', 'the role arrives without it');

my $MEMBERS = q{SELECT string_agg(md5(pg_get_userbyid(member)), ',') FROM pg_auth_members WHERE roleid = 'app'::regrole};
is($n2->sql($MEMBERS), $n1->sql($MEMBERS), 'the name of a role arrives as it is');

$n2->sql('ALTER ROLE app RESET ALL', database => 'template1', options => '-c paxos.ddl=tables');
PaxosSchema::resync($c, $n2);
is(state_of('app'), "t|$digest", 'a snapshot brings the setting');
is($n2->sql($MEMBERS), $n1->sql($MEMBERS), 'and keeps the role');

$n1->sql('GRANT CREATE ON SCHEMA public TO app');
is($n1->try('CREATE FUNCTION public.f() RETURNS int SET search_path FROM CURRENT RETURN 1', user => 'app')->{sqlstate},
	'22021', 'other DDL with such bytes is rejected');

done_testing;
