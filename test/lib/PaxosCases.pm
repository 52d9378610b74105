package PaxosCases;

=pod

PaxosCases - several independent cases in one file, which share a cluster.

  run_case 'name', sub { my $c = shared_cluster(nodes => 2); ... };

run_case(name, code): runs the code, and then ends its sessions and the clusters that it has made for itself.  A case that
dies counts as one failed test, and the next one runs.  PAXOS_CASE=name in the environment runs only that case.

shared_cluster(options): like PaxosCluster->new.  It returns the cluster of an earlier case if that has the same options, and
if dropping the objects and roles makes it as it was when new.  What cannot be put back is the history: the log, request IDs,
statistics, OIDs and the memory of the workers.  A case that depends on those calls PaxosCluster->new.

skip_case(reason): "return skip_case(...)" skips the rest of a case.

=cut

use strict;
use warnings;
use Exporter 'import';
use PaxosCluster;
use Test::More;

our @EXPORT = qw(run_case shared_cluster skip_case);

# The shared cluster, its options, and what the two queries below have said of it when it was new.
my ($shared, $options, $new_servers, $new_contents);

# What no DROP puts back.
my $SERVER = <<'SQL';
SELECT node_id, state, truncated FROM paxos.status;
SELECT 'snapshots', attempts FROM paxos.snapshot_progress;
SELECT backend_type, pid FROM pg_stat_activity WHERE backend_type IN ('paxos proposer', 'paxos learner') ORDER BY 1;
SELECT 'members', count(*) FROM paxos.members;
SELECT 'keepers', count(*) FROM paxos.keeper;
SQL

# Any change of a catalog shows in xmin.  Where a row is written again, the values are compared instead.
my $CONTENTS = <<'SQL';
SELECT format('SELECT %L, count(*), sum(xmin::text::bigint) FROM %s', relname, oid::regclass) FROM pg_class
  WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r'
    AND relname NOT IN ('pg_statistic', 'pg_namespace', 'pg_database', 'pg_shdepend', 'pg_shdescription') ORDER BY relname \gexec
SELECT format('SELECT %L, count(*) FROM %s', relname, oid::regclass) FROM pg_class
  WHERE relnamespace = 'paxos'::regnamespace AND relkind = 'r' AND relname NOT IN ('log_entry', 'request', 'window') ORDER BY relname \gexec
SELECT * FROM pg_namespace ORDER BY oid;
SELECT oid, datname, datdba, datallowconn, datconnlimit, coalesce(datacl, acldefault('d', datdba)) FROM pg_database ORDER BY oid;
SELECT * FROM pg_shdescription ORDER BY 1;
SELECT count(*) FROM pg_shdepend;
SELECT count(*) FROM pg_replication_slots;
SELECT count(*) FROM pg_prepared_xacts;
SELECT alarm FROM paxos.alarms;
SELECT paxos_database_is_replicated();
SQL

my $DROP_REPLICATED = <<'SQL';
SELECT paxos_unreplicate_database() WHERE paxos_database_is_replicated();
SELECT format('DROP TABLE IF EXISTS %s CASCADE', string_agg(relid::text, ', ')) FROM paxos.tables
  WHERE relid::oid > :newest HAVING count(*) > 0 \gexec
SELECT format('DROP %s IF EXISTS %s CASCADE', replace(type, 'composite ', ''), identity) FROM paxos.object, pg_identify_object(classid, objid, 0)
  WHERE objid > :newest ORDER BY object_id DESC \gexec
SQL

# A GRANT in a replicated database has made schema public a replicated object, which no statement undoes.
my $DROP_LOCAL = <<'SQL';
SET allow_system_table_mods = on;
DELETE FROM paxos.object WHERE (classid, objid) = ('pg_namespace'::regclass, 'public'::regnamespace);
RESET allow_system_table_mods;
REVOKE CREATE ON SCHEMA public FROM PUBLIC;
ALTER ROLE ALL RESET session_preload_libraries;
SELECT format('DROP %s IF EXISTS %s CASCADE', replace(replace(type, 'composite ', ''), 'partitioned ', ''), identity)
  FROM (SELECT tableoid, oid FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'S', 'c')
    UNION ALL SELECT tableoid, oid FROM pg_type WHERE typtype IN ('d', 'e', 'r')
    UNION ALL SELECT tableoid, oid FROM pg_proc
    UNION ALL SELECT tableoid, oid FROM pg_namespace WHERE nspname !~ '^pg_'
    UNION ALL SELECT tableoid, oid FROM pg_publication
    UNION ALL SELECT tableoid, oid FROM pg_extension) o (classid, objid), pg_identify_object(classid, objid, 0)
  WHERE objid > :newest AND NOT EXISTS (SELECT FROM pg_depend d WHERE (d.classid, d.objid) = (o.classid, o.objid) AND deptype IN ('e', 'i') AND objsubid = 0)
  ORDER BY objid DESC \gexec
SELECT format('DROP SCHEMA %I CASCADE', nspname) FROM pg_namespace WHERE oid > :newest \gexec
SELECT format('DROP DATABASE %I', datname) FROM pg_database WHERE oid > :newest \gexec
SELECT format('DROP OWNED BY %I CASCADE', rolname) FROM pg_roles WHERE oid > :newest \gexec
SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid > :newest ORDER BY oid DESC \gexec
SQL

# The last OID of a new server is that of the role with which the nodes log in, which is created after the extension.
sub run_script
{
	my ($node, $script) = @_;
	return $node->sql(qq{SET statement_timeout = '20s'; SELECT 'node'::regrole::oid AS newest \\gset\n$script});
}

sub servers
{
	return join "\n", map {
		my $data = $_->datadir;
		($_->postmaster_pid, run_script($_, $SERVER), map { PaxosCluster::Node::slurp("$data/$_") } qw(postgresql.conf postgresql.auto.conf pg_hba.conf))
	} $shared->nodes;
}

sub contents { return join "\n", map { run_script($_, $CONTENTS) } $shared->nodes; }

sub end_sessions
{
	die "a server is down\n" if $shared->alive != $shared->nodes || $shared->{copies};
	$_->sigcont for $shared->nodes;
	my $clients = q{FROM pg_stat_activity WHERE backend_type = 'client backend' AND usename IS DISTINCT FROM 'node' AND pid <> pg_backend_pid()};
	$_->sql("SELECT pg_terminate_backend(pid) $clients") for $shared->nodes;
	$_->poll_sql("SELECT count(*) $clients", 0, 10) for $shared->nodes;
	return 1;
}

sub require_same
{
	my ($now, $new) = @_;
	my @new = split /\n/, $new;
	my ($line) = grep { $_ ne (shift @new // '') } split /\n/, $now;
	die 'it has changed: ' . ($line // 'something is missing') . "\n" if $now ne $new;
	return;
}

sub put_back
{
	require_same(servers(), $new_servers);
	run_script($_, q{SELECT format('DROP EVENT TRIGGER %I', evtname) FROM pg_event_trigger WHERE oid > :newest \gexec} . "\n") for $shared->nodes;
	run_script($shared->node(1), "SELECT paxos_barrier();\n$DROP_REPLICATED");
	run_script($_, "SELECT paxos_barrier();\n$DROP_LOCAL") for $shared->nodes;
	$shared->await_equal;
	require_same(contents(), $new_contents);
	truncate $_->logfile, 0 or die "cannot empty the server log: $!\n" for $shared->nodes;
	return 1;
}

sub give_up
{
	my ($error) = @_;
	note 'the cluster is not used again: ', $error =~ /^((?:.*ERROR|it has|a server).*)/m ? $1 : $error;
	undef $shared;
	return;
}

sub shared_cluster
{
	my (%opt) = @_;
	my $wanted = join "\n", map { "$_ $opt{$_}" } sort keys %opt;
	if ($shared && $options eq $wanted)
	{
		return $shared if eval { put_back() };
		give_up($@);
	}
	undef $shared;
	PaxosCluster::end_clusters(1);
	my $cluster = PaxosCluster->new(%opt);
	$cluster->await_followers;
	($shared, $options) = ($cluster, $wanted);
	($new_servers, $new_contents) = (servers(), contents());
	return $shared;
}

sub skip_case { my ($reason) = @_; return Test::More->builder->skip($reason); }

sub run_case
{
	my ($name, $code) = @_;
	return if ($ENV{PAXOS_CASE} // $name) ne $name;
	note "case: $name";
	my $builder = Test::More->builder;
	my $before = $builder->current_test;
	local $@;
	eval { local %ENV = %ENV; $code->(); 1 } or do { my $error = $@; fail("case '$name' runs to its end"); diag($error); };
	my @results = $builder->summary;
	my $passed = !grep { !$_ } @results[ $before .. $#results ];
	diag("case '$name' has failed") if !$passed;
	undef $shared if !$passed;
	give_up($@) if $shared && !eval { end_sessions() };
	PaxosCluster::end_clusters($passed, $shared);
	return;
}

1;
