# The owner of a type can make another role's index be rebuilt.  If that fails, it sees no key that it may not read
# (src/features/gate/origin.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app, other');
$n1->sql('CREATE TYPE c AS (a text, b int)', user => 'app');
$n1->sql(q{CREATE TABLE t (v c UNIQUE); INSERT INTO t VALUES ('(secret,1)'), ('(secret,2)')}, user => 'other');

sub error_of_drop { return $n1->try('ALTER TYPE c DROP ATTRIBUTE b', user => 'app')->{err}; }

like(error_of_drop(), qr/23505: could not rebuild index/, 'the statement fails');
unlike(error_of_drop(), qr/secret/, 'without showing the key');
$n1->sql('GRANT SELECT ON t TO app', user => 'other');
like(error_of_drop(), qr/secret.* is duplicated/, 'which a role with SELECT does see');

# CASCADE alters the type as its owner.
$n1->sql(q{CREATE TYPE e AS ENUM ('x', 'y')}, user => 'app');
$n1->sql(q{CREATE TYPE d AS (a text, b e); CREATE TABLE u (v d UNIQUE); INSERT INTO u VALUES ('(secret,x)'), ('(secret,y)')}, user => 'other');
my $failed = $n1->fails('DROP TYPE e CASCADE', '23505', qr/could not rebuild index/, 'DROP CASCADE fails', user => 'app');
unlike($failed->{err}, qr/secret/, 'without showing the key either');

done_testing;
