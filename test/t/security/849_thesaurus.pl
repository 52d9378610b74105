# A thesaurus finds its subdictionary by name.  No DDL can make that fail for an index on the other nodes alone (src/features/gate/index_code.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON DATABASE postgres TO guest', 'GRANT CREATE ON SCHEMA public TO guest';
$c->await_equal;
$_->sql('SET paxos.ddl = tables; CREATE TEXT SEARCH DICTIONARY local_words (TEMPLATE = simple)', %guest) for $c->nodes;
$n1->sql($_, %guest)
  for 'CREATE SCHEMA lib', 'CREATE TEXT SEARCH DICTIONARY lib.words (TEMPLATE = simple)',
  q{CREATE TEXT SEARCH DICTIONARY phrases (TEMPLATE = thesaurus, dictfile = thesaurus_sample, dictionary = 'lib.words')},
  'CREATE TEXT SEARCH CONFIGURATION prose (PARSER = default)', 'ALTER TEXT SEARCH CONFIGURATION prose ADD MAPPING FOR asciiword WITH phrases',
  'CREATE TABLE page (id int PRIMARY KEY, body text)', q{CREATE INDEX ON page USING gin (to_tsvector('prose', body))}, q{INSERT INTO page VALUES (1, 'a')};

$n1->fails('ALTER TEXT SEARCH DICTIONARY lib.words (accept = false)', 'F0000', qr/subdictionary/, 'a change of the subdictionary rebuilds the index', %guest);
$n1->fails($_, '0A000', qr/not every node would find the subdictionary/, $_, %guest)
  for 'DROP TEXT SEARCH DICTIONARY lib.words', 'ALTER TEXT SEARCH DICTIONARY lib.words RENAME TO other', 'ALTER TEXT SEARCH DICTIONARY lib.words SET SCHEMA public',
  'ALTER SCHEMA lib RENAME TO other', 'DROP SCHEMA lib CASCADE', q{ALTER TEXT SEARCH DICTIONARY phrases (dictionary = 'public.local_words')},
  'ALTER TEXT SEARCH DICTIONARY phrases (dictionary = simple)';
$n1->fails('REVOKE USAGE ON SCHEMA lib FROM guest', '0A000', qr/needs privilege USAGE/, "the table's owner needs its schema", %guest);

PaxosSchema::resync($c, $n2);
$n1->sql($_, %guest) for q{ALTER TEXT SEARCH DICTIONARY phrases (dictionary = 'pg_catalog.simple')}, 'DROP SCHEMA lib CASCADE', q{INSERT INTO page VALUES (2, 'b')};
is($c->same_everywhere('SELECT count(*) FROM page', 'with a built-in subdictionary'), 2, '... rows are applied');
done_testing();
