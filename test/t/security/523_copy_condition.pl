# A COPY that the extension executes itself (src/features/sequences/copy_defaults.c) checks privileges, and functions in its
# condition gain none.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my $n = $c->node(1);
$n->sql('SELECT paxos_replicate_database()');
$n->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE TABLE visit (id serial PRIMARY KEY, page text)', <<'END';
CREATE FUNCTION record_visit() RETURNS void SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql
AS $$ BEGIN INSERT INTO visit (page) VALUES ('home'); END $$
END

my $session = $n->session(user => 'app');
$session->query(<<'END');
CREATE FUNCTION pg_temp.early() RETURNS boolean IMMUTABLE LANGUAGE plpgsql
AS $$ BEGIN PERFORM public.record_visit(); RETURN true; END $$;
CREATE FUNCTION pg_temp.report(text) RETURNS boolean LANGUAGE plpgsql
AS $$ BEGIN RAISE WARNING 'the condition ran as %', current_user; RETURN true; END $$;
END
my $copy = "COPY visit (page) FROM STDIN WHERE pg_temp.early() AND pg_temp.report(page);\nforged\n\\.\n";

my $output = $session->query("${copy}SELECT 1");
like($output, qr/permission denied for table visit/, 'the role may not copy');
unlike($output, qr/the condition ran/, 'and its condition does not run as the owner of a function that it calls');

$n->sql($_) for 'GRANT SELECT, INSERT ON visit TO app', 'GRANT USAGE ON SEQUENCE visit_id_seq TO app';
$output = $session->query("${copy}SELECT 1");
is(join(', ', $output =~ /the condition ran as (\w+)/g), 'app', 'with the privilege, the condition runs as the role');
is($n->sql(q{SELECT count(*) FROM visit WHERE page = 'forged'}), 1, 'and the row is copied');

# Preparing the condition evaluates constant parts of a domain's constraints.
$n->sql($_) for q{CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE WARNING 'audited'; RETURN NULL; END $$},
  'CREATE TRIGGER audit BEFORE INSERT ON visit EXECUTE FUNCTION audit()';
$session->query(<<'END');
CREATE FUNCTION pg_temp.write() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
	RAISE WARNING 'inserting';
	INSERT INTO public.visit (page) VALUES ('nested');
	RAISE WARNING 'inserted';
	RETURN true;
END $$;
CREATE FUNCTION pg_temp.constant() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN pg_temp.write(); END';
CREATE FUNCTION pg_temp.invalidate(text) RETURNS boolean LANGUAGE plpgsql
AS 'BEGIN CREATE TEMP TABLE other (v int CHECK (v > 0)); RETURN true; END';
CREATE DOMAIN pg_temp.checked AS text CHECK (pg_temp.constant());
END
$output = $session->query("COPY visit (page) FROM STDIN WHERE page::pg_temp.checked IS NOT NULL AND pg_temp.invalidate(page);\nx\n\\.\nSELECT 1");
my $events = join(' ', $output =~ /WARNING: .*(inserting|audited|inserted)/g);
like($events, qr/inserting audited inserted/, 'a constraint of a domain in the condition can insert');
unlike($events, qr/inserting inserted/, 'but never without the statement triggers');

$n->sql("COPY visit (page) FROM STDIN WHERE id = currval('visit_id_seq');\nlast\n\\.\n");
is($n->sql(q{SELECT count(*) FROM visit WHERE page = 'last'}), 1, 'the condition can use the sequence');

done_testing;
