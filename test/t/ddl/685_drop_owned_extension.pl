# DROP OWNED leaves an extension that the function of an index names (src/features/roles/owned.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE app;
GRANT CREATE ON DATABASE postgres TO app;
SET ROLE app;
CREATE EXTENSION fuzzystrmatch;
RESET ROLE;
CREATE FUNCTION sound(s text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT public.soundex(s)';
CREATE TABLE t (s text);
CREATE INDEX ON t (sound(s));
SQL
like($n->try('DROP OWNED BY app')->{err}, qr/2BP01.*uses extension "fuzzystrmatch"/, 'even for a superuser');
$n->sql('ALTER TABLE t OWNER TO app; DROP OWNED BY app');
is($n->sql(q{SELECT count(*) FROM pg_extension WHERE extname = 'fuzzystrmatch'}), 0, 'unless the index goes, too');

done_testing;
