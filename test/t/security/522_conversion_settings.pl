# SET ACCESS METHOD tries the table's definition with session_replication_role = replica, which disables triggers and
# foreign keys.  No function of the owner may run then (src/features/convert/become.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
my %app = (user => 'app');

$n->sql(<<'END');
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
CREATE TABLE guarded (id int);
GRANT INSERT ON guarded TO app;
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'refused'; END $$;
CREATE TRIGGER refuse BEFORE INSERT ON guarded EXECUTE FUNCTION refuse();
END
$n->sql(<<'END', %app);
CREATE FUNCTION attempt() RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO public.guarded VALUES (1);
	RAISE WARNING 'the trigger was bypassed';
	RETURN 1;
EXCEPTION WHEN raise_exception THEN
	RETURN 1;
END $$;
CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN public.attempt(); END';
CREATE DOMAIN checked AS int CHECK (VALUE = one());
CREATE TABLE by_index (id int PRIMARY KEY);
CREATE INDEX ON by_index ((id + one()));
CREATE TABLE by_predicate (id int PRIMARY KEY);
CREATE INDEX ON by_predicate (id) WHERE id > one();
CREATE TABLE by_constant (id int PRIMARY KEY, v text DEFAULT '{1}'::checked[]::text);
CREATE TABLE plain (id int PRIMARY KEY, v text DEFAULT lower('A'));
CREATE INDEX ON plain ((id + abs(-1)));
END

for my $table (qw(by_index by_predicate by_constant))
{
	my $result = $n->try("ALTER TABLE $table SET ACCESS METHOD paxos", %app);
	unlike($result->{err}, qr/bypassed/, "$table: the owner's function does not bypass a trigger");
	is($result->{sqlstate}, '0A000', 'and the local object is rejected');
}
is($n->try('ALTER TABLE plain SET ACCESS METHOD paxos', %app)->{sqlstate}, '00000', 'built-in functions are allowed');

done_testing;
