# Trial runs of DDL and the load of a snapshot create objects that are never committed.  No role can make them
# fail by taking their names (src/features/ddl/trial/scratch_name.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
my $setup = q{CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app;
	DO $$ BEGIN EXECUTE format('GRANT CREATE ON DATABASE %I TO app', current_database()); END $$};
$n->sql($setup);
$n->sql('CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos');

my $victim = $n->session;
my $pid = $victim->{pid};
my $public = $n->sql(q{SELECT 'public'::regnamespace::oid});
$n->sql($_, user => 'app')
  for "CREATE TABLE paxos_trial_$pid ()",
  (map { "CREATE SCHEMA paxos_$_" } "trial_$pid", "trial_${pid}_$public", "trial_${pid}_0", "trial_${pid}_1", "rehearsal_$pid"),
  q{SET paxos.ddl = 'all'; CREATE SCHEMA paxos_loading_0},
  'CREATE TABLE paxos_ext_key_0 () USING paxos', 'CREATE TABLE keyed (id int CONSTRAINT named_like_a_seq PRIMARY KEY) USING paxos';

for my $ddl ('CREATE INDEX ON t (v)', 'ALTER TABLE t ADD w int', 'ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES t',
	'CREATE POLICY p ON t USING (true)', 'CREATE TABLE u USING paxos AS SELECT 1 AS id')
{
	unlike($victim->query($ddl), qr/ERROR|42P0[67]/, $ddl);
}

# The rows of CREATE TABLE AS pass through a temporary table.  The query can find its name.
$n->sql(<<'END');
CREATE FUNCTION report() RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS
$$BEGIN CREATE TABLE IF NOT EXISTS public.report USING paxos AS SELECT 'genuine'::text AS v; END$$;
CREATE FUNCTION temporary_table() RETURNS text LANGUAGE sql AS $$SELECT relname::text FROM pg_class WHERE relnamespace = pg_my_temp_schema() AND relkind = 'r'$$
END
my $caller = $n->session(user => 'app');
$caller->query('SET paxos.local_writes = allow; BEGIN; CREATE TABLE probe USING paxos AS SELECT temporary_table() AS name');
my $seen = $caller->query('TABLE probe');
$caller->query('ROLLBACK');
like($seen, qr/^paxos_\w+$/, 'a role finds the name of that table');
$caller->query("CREATE TEMP VIEW $_ AS SELECT 'forged by ' || current_user AS v") for $seen, $seen =~ s/_0$/_1/r;
unlike($caller->query('SELECT report()'), qr/skipping|not a table/, "IF NOT EXISTS does not take the caller's view for it");
$caller->query('DISCARD TEMP; SELECT report()');
is($n->sql('TABLE report'), 'genuine', 'the table has the rows of its query');

# For the hooks of other libraries, DDL is executed again on a name that no object may have.
my $NOTHING = '"paxos_ext: nothing"';
$n->sql(<<'END');
CREATE TABLE secret AS SELECT 'hidden'::text AS v;
CREATE TABLE archived (id int PRIMARY KEY) USING paxos;
ALTER TABLE archived OWNER TO app;
CREATE FUNCTION archive() RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS
$$BEGIN ALTER TABLE public.archived OWNER TO postgres; END$$
END
$caller->query("CREATE TEMP VIEW $NOTHING AS TABLE secret; GRANT SELECT ON $NOTHING TO PUBLIC; SELECT archive()");
like($caller->query("TABLE $NOTHING"), qr/42501/, "a superuser's ALTER TABLE ... OWNER leaves the caller's view alone");
$caller->query('DISCARD TEMP');

my $offset = $n->log_size;
$n->sql('SET log_min_messages = notice; ALTER TABLE archived DISABLE TRIGGER USER; ALTER TABLE archived ENABLE TRIGGER USER');
my @names = $n->log_since($offset) =~ /relation "(.*nothing.*)" does not exist, skipping/g;
ok(@names == 2 && $names[0] ne $names[1], 'that name is never used twice') or diag("@names");

my $new = $c->add_server;
$new->start;
$new->create_extension;
$new->sql($setup);
$n->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new', false)");
$new->poll_sql(q{SELECT state = 'loaded' OR last_error !~ 'has a later state' FROM paxos.snapshot_progress}, 't');
is($new->sql('SELECT state, last_error FROM paxos.snapshot_progress'), 'loaded|', 'a new node loads a snapshot');

done_testing();
