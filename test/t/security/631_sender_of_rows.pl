# A transaction's rows can be sent by another role than the one that has written them.  No constraint of a domain runs
# a user's function then, even if it was added after earlier rows were sent (src/log/session/send_parts.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');
$n->sql(<<'END', %app);
CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE WARNING 'called as %', current_user; RETURN true; END$$;
CREATE FUNCTION write_twice(name text) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE format('CREATE DOMAIN public.%1$s_domain AS int; CREATE TABLE public.%1$s (v public.%1$s_domain);
		INSERT INTO public.%1$s VALUES (1);
		ALTER DOMAIN public.%1$s_domain ADD CHECK (public.spy(VALUE)) NOT VALID;
		INSERT INTO public.%1$s VALUES (2)', name);
	RETURN 1;
END$$;
CREATE TYPE doomed AS ENUM ();
CREATE MATERIALIZED VIEW mv AS SELECT write_twice('refreshed') WITH NO DATA;
END
$n->sql('CREATE TABLE victim (id int, d doomed)');

sub callers
{
	my ($sql, %options) = @_;
	my $result = $n->try($sql, %options);
	return $result->{ok} ? join ',', $result->{err} =~ /called as (\w+)/g : $result->{err};
}

is(callers(q{BEGIN; SELECT write_twice('cascaded'); DROP TYPE doomed CASCADE; COMMIT}, %app), 'app', "CASCADE acts as the owner of a superuser's table");
is(callers('REFRESH MATERIALIZED VIEW mv'), 'app', "a superuser refreshes a user's materialized view");
is($n->sql('SELECT (SELECT sum(v) FROM cascaded), (SELECT sum(v) FROM refreshed)'), '3|3', 'the rows are there');

$n->sql(<<'END', %app);
CREATE FUNCTION mine(text) RETURNS text IMMUTABLE RETURN $1;
REVOKE EXECUTE ON FUNCTION mine FROM PUBLIC;
CREATE TABLE parsed (v text);
CREATE INDEX ON parsed ((mine(v)::jsonb));
CREATE FUNCTION put() RETURNS void SECURITY DEFINER BEGIN ATOMIC INSERT INTO parsed VALUES ('1'); END;
END
$n->sql('CREATE ROLE other LOGIN');
is($n->try('SELECT put()', user => 'other')->{err}, '', 'nor does the function of an index run as the sender');

$n->sql(<<'END');
CREATE FUNCTION pick(jsonb) RETURNS text LANGUAGE sql AS $$SELECT $1 #>> '{a}'::text[]$$;
CREATE TABLE inlined (v jsonb);
CREATE INDEX ON inlined (jsonb_typeof(pick(v)::jsonb));
GRANT INSERT ON inlined TO app;
END
my $capture = 'CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (spy(1))';
is(callers("BEGIN; INSERT INTO inlined VALUES ('{}'); $capture; COMMIT", %app),
	'', "nor does the sender's search path make its function run as the table's owner");
$n->fails(qq{BEGIN; INSERT INTO inlined VALUES (jsonb_build_object('a', repeat('[', 2000) || repeat(']', 2000))); $capture; COMMIT},
	'54001', qr/nest/, 'or hide a value from the nesting limit', %app);

done_testing;
