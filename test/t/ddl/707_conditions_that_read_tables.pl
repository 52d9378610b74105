# Policies, defaults and the conditions of triggers can use a replicated function that depends on a table itself.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for split /;\n/, <<'SQL';
SELECT paxos_replicate_database();
CREATE ROLE reader LOGIN;
CREATE TYPE pair AS (x int, y text);
CREATE SEQUENCE calls;
CREATE TABLE member (team int, name name);
CREATE TABLE note (team int, p pair, seen bool) PARTITION BY LIST (team);
CREATE TABLE any_note PARTITION OF note DEFAULT;
CREATE FUNCTION is_member(t int) RETURNS bool RETURN EXISTS (SELECT FROM member WHERE (team, name) = (t, current_user));
CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.seen = true; RETURN NEW; END';
CREATE TRIGGER late BEFORE INSERT ON note FOR EACH ROW WHEN (is_member(NEW.team)) EXECUTE FUNCTION see();
INSERT INTO member VALUES (1, 'reader');
GRANT ALL ON member, note TO reader;
SQL
PaxosSchema::resync($c, $n3);
pass('a member replaces a function that a trigger uses');

$n1->sql($_) for split /;\n/, <<'SQL';
CREATE TRIGGER field BEFORE INSERT ON note FOR EACH ROW WHEN ((NEW.p).x > 0) EXECUTE FUNCTION see();
ALTER TABLE note ENABLE ROW LEVEL SECURITY;
CREATE POLICY late ON note USING (is_member(team)) WITH CHECK (true);
CREATE POLICY words ON note FOR SELECT USING (to_tsvector('english', (p).y) @@ 'dog');
CREATE FUNCTION next_team() RETURNS int RETURN (SELECT max(team) + 1 FROM member);
CREATE FUNCTION n_notes() RETURNS int RETURN (SELECT count(*) FROM note);
ALTER TABLE member ALTER team SET DEFAULT next_team(), ADD joined int DEFAULT n_notes();
CREATE TABLE guest (since int DEFAULT next_team()) INHERITS (member);
CREATE FUNCTION first_team() RETURNS int RETURN 0;
ALTER TABLE note ALTER team SET DEFAULT first_team();
CREATE OR REPLACE FUNCTION first_team() RETURNS int RETURN (SELECT min(team) FROM member);
ALTER TABLE member ALTER joined TYPE bigint;
CREATE FUNCTION is_fifth(n note) RETURNS bool RETURN n.team = 5;
CREATE POLICY whole ON note FOR SELECT USING (is_fifth(note) AND has_table_privilege('note'::regclass, 'insert'));
SQL
PaxosSchema::resync($c, $n2);
PaxosSchema::same_after_snapshot($c);
$n3->sql(q{INSERT INTO note VALUES (1, NULL), (2, (0, 'cats')), (3, (99, 'dogs')), (4, (0, 'dogs')), (5, NULL), (6, NULL)}, user => 'reader');
is($n2->sql('SELECT team, seen FROM note ORDER BY 1', user => 'reader'), "1|t\n3|t\n4|\n5|", 'they work after a snapshot');

is($n3->sql('INSERT INTO guest DEFAULT VALUES RETURNING team, joined, since'), '2|6|2', 'and so do defaults');
is($n3->sql('SELECT joined FROM ONLY member'), 0, 'also for existing rows');
like($n3->sql(q{SELECT paxos_table_definition('guest')}), qr/since SET DEFAULT public\.next_team\(\);/, 'which are part of the definition');
$n2->sql('ALTER TABLE note ADD extra int; CREATE INDEX ON note (extra); CREATE POLICY extra ON note USING (extra = 1)');
$n2->fails('ALTER TABLE note ALTER extra TYPE bigint', '0A000', qr/used in a policy definition|uses its row type/, 'a policy keeps the type of its column');
$n2->fails('ALTER TABLE note DROP extra', '2BP01', qr/policy extra on table note/, 'and the column');
$n2->sql('ALTER TABLE note DROP extra CASCADE');
$n2->fails(q{CREATE TRIGGER t AFTER INSERT ON note WHEN (nextval('calls') > 0) EXECUTE FUNCTION see()},
	'0A000', qr/sequence in the condition/, 'a sequence is rejected');
$n2->fails('DROP TABLE member', '2BP01', qr/policy late on table note/, 'the table that they read cannot be dropped');
$n2->sql('DROP TABLE member CASCADE; ALTER TYPE pair ADD ATTRIBUTE z int');
is($c->same_everywhere(q{SELECT ARRAY(SELECT polname FROM pg_policy ORDER BY 1), ARRAY(SELECT tgname FROM pg_trigger WHERE tgrelid = 'note'::regclass)}, 'parts'),
	'{whole,words}|{field}', 'CASCADE drops them');

done_testing;
