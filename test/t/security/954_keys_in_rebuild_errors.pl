# The owner of a type can make another role's index be rebuilt.  If that fails, it sees no key that it may not read
# (src/ddl/index_code.c).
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

done_testing;
