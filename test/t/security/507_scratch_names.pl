# Trial runs of DDL and the load of a snapshot create objects that are never committed.  No role can make them
# fail by taking their names (src/base/scratch_name.c).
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

my $new = $c->add_server;
$new->start;
$new->create_extension;
$new->sql($setup);
$n->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new', false)");
$new->poll_sql(q{SELECT state = 'loaded' OR last_error IS NOT NULL FROM paxos.snapshot_progress}, 't');
is($new->sql('SELECT state, last_error FROM paxos.snapshot_progress'), 'loaded|', 'a new node loads a snapshot');

done_testing();
