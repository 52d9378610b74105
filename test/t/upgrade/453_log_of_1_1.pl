# A member that was away applies the log of release 1.1 with this build, and comes to the results that 1.1 had.  What 1.1
# has stored also survives a snapshot.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($released) x 3 ]);
my ($n1, $n2, $away) = $c->nodes;
$_->sql('CREATE ROLE clerk; CREATE EXTENSION hstore; CREATE EXTENSION citext') for $c->nodes;
$_->poll_sql('SELECT protocol_version FROM paxos.status', 3) for $c->nodes;
$away->stop;
$c->await_followers;

$n1->sql(<<'SQL');
SET paxos.ddl = 'database';
CREATE SEQUENCE down INCREMENT -1;
CREATE FUNCTION f() RETURNS int LANGUAGE sql RETURN 1;
CREATE TABLE ship (id serial PRIMARY KEY, no int DEFAULT nextval('down'));
CREATE TABLE oar (id int PRIMARY KEY, ship int CONSTRAINT aboard REFERENCES ship);
ALTER TABLE oar ADD CONSTRAINT once UNIQUE (id);
COMMENT ON CONSTRAINT aboard ON oar IS 'whose';
GRANT SELECT ON ship TO clerk;
REVOKE ALL ON FUNCTION f FROM PUBLIC;
INSERT INTO ship SELECT FROM generate_series(1, 100);
SQL

# Every node evaluates the SQL functions of extensions.
$n1->sql(<<'SQL');
CREATE TABLE word (id int PRIMARY KEY, w text, x int GENERATED ALWAYS AS (strpos(w::citext, 'x'::citext)) STORED) USING paxos;
CREATE INDEX ON word (replace(w::citext, 'a'::citext, 'b'::citext));
INSERT INTO word VALUES (1, 'aX');
ALTER TABLE word ADD CONSTRAINT plain CHECK (strpos(w::citext, 'a'::citext) = 0) NOT VALID;
SELECT paxos_upsert('word', '{"id": 2, "w": "x"}');
SQL
$n1->fails('ALTER TABLE word VALIDATE CONSTRAINT plain', '23514', qr/plain/, 'a constraint is validated at its slot');

# A keyed operation has no limit on the size of its row.
$n1->sql(<<'SQL');
CREATE TABLE long (id int PRIMARY KEY, raw text) USING paxos;
INSERT INTO long VALUES (1, repeat('[', 600000));
UPDATE long SET raw = raw || raw WHERE id = 1;
SQL

# The digest includes the rows that commands return.  1.1 writes them with row_to_json(), and src/commit/apply/row_image.c, which
# avoids users' casts, must come to the same bytes.
$n1->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE TYPE mood AS ENUM ('a', 'b "c"');
CREATE TYPE pair AS (gone int, m mood, at timestamp, ms mood[]);
ALTER TYPE pair DROP ATTRIBUTE gone;
CREATE DOMAIN amount AS numeric;
CREATE DOMAIN moods AS mood[];
CREATE TYPE span AS RANGE (SUBTYPE = int);
CREATE TABLE image (
	id int PRIMARY KEY,
	m mood DEFAULT 'b "c"',
	p pair[] DEFAULT '{{"(a,2000-01-01,\"{a,NULL}\")"},{NULL}}',
	amounts amount[] DEFAULT '[2:3]={1.50,NaN}',
	none moods DEFAULT '{}',
	s span DEFAULT '[1,5)',
	h hstore DEFAULT 'a=>1,b=>NULL',
	hs hstore[] DEFAULT '{a=>1}',
	c citext DEFAULT E'A\n',
	j json DEFAULT '{ "a" : 1 }',
	f float8 DEFAULT '-Infinity',
	d date DEFAULT '0001-01-01 BC',
	b bytea DEFAULT '\x00',
	i int[] DEFAULT '{{1,2},{3,NULL}}',
	nothing uuid) USING paxos;
SQL
my $image = $n1->sql(q{SELECT current - 'id' FROM paxos_upsert('image', '{"id": 1}')});
like($image, qr/"h": \{"a": "1", "b": null\}/, "an extension's cast to json is used");
$c->await_equal;

$c->restart_all_with(undef);
$c->same_everywhere('SELECT digest FROM paxos.status', 'both versions compute the same digest');
is($away->sql('SELECT state FROM paxos.snapshot_progress'), 'none', '... from the log');
is($away->sql(q{SELECT current - 'id' FROM paxos_upsert('image', '{"id": 2}')}), $image, 'and return the same row');
is($away->sql('SELECT length(raw) FROM long'), 1_200_000, 'a row has grown past the present limit');
is($away->sql(q{SELECT convalidated FROM pg_constraint WHERE conname = 'plain'}), 'f', 'the constraint is not valid');
$away->sql(q{INSERT INTO word VALUES (3, 'bbx')});
my $words = q{SELECT string_agg(concat(w, x), ' ' ORDER BY id) FROM word};
is($c->same_everywhere($words, 'generated values are equal'), 'aX2 x1 bbx3', '... and computed by the extension');

PaxosSchema::resync($c, $n2);
is(PaxosSchema::differences($n2, [$n1]), '', 'a snapshot brings the schema');
is($c->same_everywhere($words, '... and the rows'), 'aX2 x1 bbx3', '... with their generated values');
is($n2->sql('INSERT INTO ship DEFAULT VALUES RETURNING id > 3169, no < -3169'), 't|t', 'the sequences continue after the rows');

done_testing;
