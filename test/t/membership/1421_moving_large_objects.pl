# Large objects in a conversion, in snapshots, in a restored dump, and on a node that leaves.
use strict;
use warnings;
use PaxosCluster;
use PaxosMoving;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "wal_level = logical\n");
my ($n1, $n2, $n3) = $c->nodes;
my $objects = q{SELECT string_agg(oid || '=' || left(encode(lo_get(oid), 'escape'), 9), ' ' ORDER BY oid) FROM pg_largeobject_metadata};

sub dumps_agree
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$c->await_equal;
	my ($first, @others) = map { dump_of($_, '--no-subscriptions') } $c->alive;
	return is(scalar(grep { $_ ne $first } @others), 0, "$name: the dumps agree");
}

# ---- a conversion, while a transaction is writing ----
$n1->sql(<<'END');
CREATE ROLE ann; CREATE ROLE bob;
CREATE TABLE letter (id int PRIMARY KEY, body oid);
INSERT INTO letter VALUES (1, lo_from_bytea(1, convert_to(repeat('long ', 400000), 'UTF8'))), (2, lo_create(2));
SELECT lo_from_bytea(4000000000, 'high');
ALTER LARGE OBJECT 1 OWNER TO ann; GRANT SELECT ON LARGE OBJECT 1 TO bob; COMMENT ON LARGE OBJECT 1 IS 'a long one';
END
my $dry_run = $n1->try('SELECT count(*) FROM paxos_conversion_obstacles()');
is($dry_run->{out}, 0, 'large objects are no obstacle');
like($dry_run->{err}, qr/3 large objects would be converted/, 'the dry run counts them');
my ($writer, $late, $converter) = map { $n1->session } 1 .. 3;
$late->query('BEGIN; SELECT 1');
$writer->query(q{BEGIN; SELECT lo_put(2, 0, 'meanwhile')});
$converter->ask('SELECT paxos_replicate_database()');
$n1->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_get_activity($converter->{pid})");
is($writer->query(q{INSERT INTO letter VALUES (3, lo_from_bytea(3, 'too')); COMMIT}), '', 'the conversion waits for a writer');
is($converter->answer, '', 'and succeeds');
is($late->query(q{SELECT lo_from_bytea(4, 'late'); COMMIT}), 4, 'an older transaction creates another');
is($n2->sql($objects), '1=long long 2=meanwhile 3=too 4=late 4000000000=high', 'all are on another node');
dumps_agree('a conversion');

# ---- local ones, until the call is repeated ----
$n2->sql(q{SET paxos.ddl = tables; SELECT lo_from_bytea(5, 'local')});
$n3->sql(q{SET paxos.ddl = tables; SELECT lo_from_bytea(6, 'own')});
$c->misses_the_log($n3, sub { $n1->sql(q{SELECT lo_unlink(3), lo_put(4, 0, 'L'), lo_from_bytea(7, 'new'); REVOKE ALL ON LARGE OBJECT 1 FROM bob}) });
is($n3->sql($objects), '1=long long 2=meanwhile 4=Late 6=own 7=new 4000000000=high', 'a snapshot replaces the replicated objects, and no others');
$_->sql('SELECT paxos_replicate_database()') for $n2, $n3;
is($n1->sql('SELECT count(*) FROM paxos.large_object WHERE loid IN (5, 6)'), 2, 'repeating the call replicates local objects');
dumps_agree('a snapshot');

# ---- a node joins while they are written ----
my $load = $c->start_load(
	statement => q{SELECT lo_from_bytea(0, convert_to($1::text || repeat($2::text, 1000), 'UTF8')) > 0, lo_put(7, 0, convert_to($2::text, 'UTF8'))},
	clients => 1, nodes => [ $n1, $n2 ], max => 300);
$c->await_acknowledged($load, 20);
$_->sql('SELECT paxos_truncate_log(0)') for $c->nodes;
my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$n1->sql(q{SELECT paxos_add_member('} . $n4->member_conninfo . q{')});
$n4->poll_sql(q{SELECT state = 'member' FROM paxos.status});
$c->finish_load($load);
dumps_agree('a node that has joined');

# ---- a dump ----
my $before = $n1->sql($objects);
my $archive = "$c->{dir}/archive";
$n2->run('dump', 'pg_dump', '-d', $n2->conninfo, qw(-Fc --blobs -t letter -f), $archive);
$n3->run('restore', 'pg_restore', '-d', $n3->conninfo, qw(--clean --single-transaction), $archive);
is($n1->sql($objects), $before, 'pg_restore replaces them');
dumps_agree('pg_restore');

# ---- leaving ----
$n4->sql('SELECT paxos_detach_database(force => true)');
is($n4->sql($objects), $before, 'a detached node keeps them');
is($n4->sql('SELECT lo_unlink(1)'), 1, 'as local objects');
$n1->sql('SELECT paxos_remove_member(4)');
$n3->sql('SELECT paxos_leave_cluster(force => true)');
is($n3->sql('SELECT count(*) FROM pg_largeobject'), 0, 'a node that leaves drops them');
done_testing;
