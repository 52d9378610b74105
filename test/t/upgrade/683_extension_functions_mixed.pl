# Version 1.1 has every node evaluate the SQL functions of extensions.  Its commands and snapshots keep that meaning.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or plan skip_all => 'no build of the released version';

my $c = PaxosCluster->new(nodes => 2, builds => [ $released, $released ]);
my ($old, $new) = $c->nodes;
$_->sql('CREATE EXTENSION citext') for $c->nodes;
$old->sql($_)
  for q{CREATE TABLE word (id int PRIMARY KEY, w text, x int GENERATED ALWAYS AS (strpos(w::citext, 'x'::citext)) STORED) USING paxos},
  q{CREATE INDEX ON word (replace(w::citext, 'a'::citext, 'b'::citext))}, q{INSERT INTO word VALUES (1, 'aX')},
  q{ALTER TABLE word ADD CONSTRAINT plain CHECK (strpos(w::citext, 'a'::citext) = 0) NOT VALID};
$c->await_equal;
$new->stop;
$new->run_build(undef);
$new->start;
$c->await_followers;

my $rows = q{SELECT string_agg(concat(w, x), ' ' ORDER BY id) FROM word};
$old->sql(q{SELECT paxos_upsert('word', '{"id": 2, "w": "x"}')});
$new->sql(q{INSERT INTO word VALUES (3, 'bbx')});
is($c->same_everywhere($rows, 'a keyed operation'), 'aX2 x1 bbx3', 'is applied by both versions');
$old->fails('ALTER TABLE word VALIDATE CONSTRAINT plain', '23514', qr/plain/, 'a constraint is validated');
is($c->same_everywhere(q{SELECT convalidated FROM pg_constraint WHERE conname = 'plain'}, 'by both'), 'f', 'with one result');
$new->fails('ALTER TABLE word ADD CHECK (exp(id) > 0)', '55000', qr/platform-dependent/, 'new definitions wait for the upgrade');

for my $n ($new, $old)
{
	PaxosSchema::resync($c, $n);
	is($c->same_everywhere($rows, 'after a snapshot'), 'aX2 x1 bbx3', "node $n->{number} has the generated values");
}

done_testing();
