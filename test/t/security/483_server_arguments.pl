# A trigger in a sweeper has the settings of the server's command line, even those that the superuser has
# replaced for itself (src/features/leases/sweeper.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->stop;
$n->start(arguments => '-c temp_file_limit=1MB -c default_text_search_config=public.missing');
$c->await_leader;
$n->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
  'GRANT INSERT, REFERENCES ON paxos.session TO app', q{ALTER ROLE CURRENT_USER SET temp_file_limit = '10GB'};
$n->sql(<<'SQL', user => 'app');
CREATE TABLE seen (setting text);
CREATE TABLE t (lease bigint REFERENCES paxos.session ON DELETE CASCADE);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
	AS $$BEGIN INSERT INTO public.seen VALUES (current_setting('temp_file_limit')); RETURN NULL; END$$;
CREATE TRIGGER note AFTER DELETE ON t EXECUTE FUNCTION note();
INSERT INTO t VALUES (paxos_session());
SQL
$n->poll_sql('SELECT count(*) = 0 FROM t');
is($n->sql('SELECT DISTINCT setting FROM seen'), '1MB', 'the limit holds in the trigger');

done_testing;
