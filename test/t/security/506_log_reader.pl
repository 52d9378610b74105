# paxos.log shows keys by the privileges of the current user, not of the session that happens to run its code.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
my %auditor = (user => 'auditor');

$n->sql('CREATE ROLE auditor LOGIN IN ROLE pg_read_all_data; GRANT CREATE ON SCHEMA public TO auditor');
$n->sql($_)
  for 'CREATE TABLE hidden (k text PRIMARY KEY) USING paxos', q{SELECT paxos_upsert('hidden', '{"k": "secret"}')},
  'ALTER TABLE hidden ENABLE ROW LEVEL SECURITY';
$n->sql(<<'END', %auditor);
CREATE FUNCTION seen() RETURNS text LANGUAGE sql
	AS $$ SELECT substring(description FROM '\((.*?)\)') FROM paxos.log WHERE description ~ '^upsert public.hidden' $$;
CREATE FUNCTION seen_as_owner() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT public.seen()';
CREATE MATERIALIZED VIEW copied AS SELECT public.seen();
END

# Autovacuum evaluates index expressions in the same way.
sub seen_in_maintenance
{
	$n->sql('REFRESH MATERIALIZED VIEW copied');
	return $n->sql('TABLE copied', %auditor);
}

is($n->sql('SELECT seen()'), 'secret', 'a superuser sees the key');
is($n->sql('SELECT seen()', %auditor), 'hidden', 'a role under row-level security does not');
is($n->sql('SELECT seen_as_owner()'), 'hidden', 'nor does its SECURITY DEFINER function, when a superuser calls it');
is(seen_in_maintenance(), 'hidden', "nor its code in a superuser's maintenance command");

$n->sql(<<'END');
CREATE ROLE watcher LOGIN;
GRANT SELECT ON paxos.log TO watcher;
GRANT EXECUTE ON FUNCTION paxos.log_entries TO watcher;
SET paxos.sequences = interleaved;
CREATE TABLE counted (id serial PRIMARY KEY) USING paxos;
SELECT setval('counted_id_seq', 777776);
END
my $position = q{SELECT DISTINCT substring(description FROM 'RESTART WITH (\w+)') FROM paxos.log WHERE description ~ 'RESTART'};
is($n->sql($position, %auditor), '777777', 'the position of a sequence is shown to a role that can read all sequences');
is($n->sql($position, user => 'watcher'), 'hidden', '... and to no other');

$n->sql($_) for q{SELECT paxos_set_sequence_mode('counted_id_seq', 'ordered')}, q{SELECT nextval('counted_id_seq')};
my $used = q{SELECT count(*) > 0 FROM paxos.log WHERE description ~ '"used" = '};
is($n->sql($used, %auditor) . $n->sql($used, user => 'watcher'), 'tf', 'the same for an ordered sequence');

$n->sql($_)
  for 'CREATE TABLE person (ssn text PRIMARY KEY, id int) USING paxos', 'GRANT SELECT (id) ON person TO watcher',
  q{INSERT INTO person VALUES ('secret', 1)}, 'ALTER TABLE person DROP ssn';
my $key = q{SELECT description FROM paxos.log WHERE description ~ '^insert public.person'};
like($n->sql($key, user => 'watcher'), qr/hidden/, 'privileges on columns do not show the key of a dropped column');
$n->sql('GRANT SELECT ON person TO watcher');
like($n->sql($key, user => 'watcher'), qr/secret/, 'SELECT on the table does');

my ($other) = PaxosCluster->new(nodes => 2)->nodes;
$other->sql($_) for 'CREATE SEQUENCE s', q{SELECT setval('s', 777200)}, 'SELECT paxos_replicate_database()';
unlike($other->sql('SELECT description FROM paxos.log'), qr/\b777200\b/, 'a conversion does not show positions');

done_testing();
