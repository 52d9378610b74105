# ALTER TABLE is tried as the table's owner.  Its names still mean what they mean to the role that issues it, which runs
# their functions (src/features/privileges/owner_privileges.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my $TAG = 'RETURNS text STABLE LANGUAGE plpgsql AS';
$n1->sql($_) for 'SELECT paxos_replicate_database()', <<"END";
CREATE ROLE app LOGIN; CREATE ROLE mate LOGIN IN ROLE app; CREATE ROLE caller LOGIN;
CREATE SCHEMA app AUTHORIZATION app; CREATE SCHEMA data AUTHORIZATION app; CREATE SCHEMA mate AUTHORIZATION mate; CREATE SCHEMA admin;
CREATE FUNCTION public.tag() $TAG 'BEGIN RETURN ''genuine''; END';
CREATE FUNCTION admin.tag() $TAG 'BEGIN RETURN ''genuine''; END';
CREATE DOMAIN admin.note AS text DEFAULT 'genuine';
CREATE FUNCTION add_note() RETURNS void SECURITY DEFINER SET search_path = admin, pg_temp LANGUAGE sql AS 'ALTER TABLE data.t ADD noted note'
END
$n1->sql(<<"END", user => 'app');
CREATE TABLE data.t (id int PRIMARY KEY); INSERT INTO data.t VALUES (1);
CREATE FUNCTION app.tag() $TAG 'BEGIN RETURN ''forged as '' || current_user; END';
CREATE FUNCTION data.tag() $TAG 'BEGIN RETURN ''forged as '' || current_user; END'
END

my $number = 0;
for my $form ('%s', 'BEGIN; %s; COMMIT')
{
	for ([ 'postgres', 'DEFAULT' ], [ 'postgres', 'admin, data' ], [ 'postgres', 'admin' ], [ 'mate', 'DEFAULT' ])
	{
		my ($role, $path) = @$_;
		my $column = 'c' . ++$number;
		my $error = $n1->try("SET search_path = $path; " . sprintf($form, "ALTER TABLE data.t ADD $column text DEFAULT tag()"), user => $role)->{err};
		is($error . $n2->try("SELECT $column FROM data.t")->{out}, 'genuine', sprintf $form, "$role with the search path $path");
	}
}

my $error = $n1->try(q{CREATE DOMAIN pg_temp.note AS text DEFAULT 'forged'; SELECT add_note()}, user => 'caller')->{err};
is($error . $n2->try('SELECT noted FROM data.t')->{out}, 'genuine', "a SECURITY DEFINER function does not get its caller's temporary type");

$n1->sql('CREATE TYPE private AS ENUM (); REVOKE USAGE ON TYPE private FROM PUBLIC; GRANT USAGE ON TYPE private TO mate');
$n1->fails('ALTER TABLE data.t ADD p private', '42501', qr/permission denied for type/, 'what the owner lacks is still an error', user => 'mate');
ok($c->await_equal, 'and stops no node');

done_testing();
