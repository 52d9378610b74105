# A multirange type has the owner of its range type on all nodes (src/features/ddl/apply/statement.c), who cannot alter it on one alone.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $OWNERS = q{SELECT string_agg(typname || ' ' || typowner::regrole, ', ' ORDER BY typname) FROM pg_type WHERE typname ~ '^(old|span)s$'};
$n1->sql($_)
  for 'CREATE ROLE app LOGIN; CREATE ROLE other; GRANT other TO app; GRANT CREATE ON SCHEMA public TO app, other',
  'CREATE TYPE old AS RANGE (subtype = int, multirange_type_name = olds); ALTER TYPE old OWNER TO app',
  'SELECT paxos_replicate_database()', 'CREATE SCHEMA s AUTHORIZATION app';
$n1->sql('CREATE TYPE span AS RANGE (subtype = int, multirange_type_name = spans)', %app);
is($c->same_everywhere($OWNERS, 'converted and new types'), 'olds app, spans app', 'have the owner of the range type');

$n1->fails($_, '0A000', qr/on this node alone/, $_, %app)
  for 'ALTER TYPE spans RENAME TO x', 'ALTER TYPE spans SET SCHEMA s', 'SET paxos.ddl = tables; ALTER TYPE spans RENAME TO x';
ok(!$n1->try('ALTER TYPE spans OWNER TO other', %app)->{ok}, 'nor can it get another owner');

$n1->sql('CREATE CAST (spans AS int) WITH INOUT', %app);
$n1->sql('REASSIGN OWNED BY app TO other');
is($c->same_everywhere($OWNERS, 'REASSIGN OWNED'), 'olds other, spans other', 'takes them along');

PaxosSchema::same_after_snapshot($c);
$c->same_everywhere($OWNERS, 'after a snapshot');
$n1->sql($_) for 'DROP OWNED BY other CASCADE', 'DROP ROLE other';
is($c->same_everywhere($OWNERS, 'DROP OWNED'), '', 'drops them');

done_testing;
