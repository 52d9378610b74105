# A new partition gets its parent's triggers only with the privileges that PostgreSQL requires, although the statement
# is executed by a superuser (src/features/ddl/origin/partition.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $columns = '(id int, v int NOT NULL)';
my $by_id = 'PARTITION BY LIST (id)';
my $body = q{RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
  "CREATE FUNCTION closed() $body", 'REVOKE EXECUTE ON FUNCTION closed FROM PUBLIC';
$n1->sql($_, %app) for "CREATE FUNCTION own() $body", "CREATE TABLE top (id int, v serial) $by_id", "CREATE TABLE middle $columns $by_id",
  'CREATE TRIGGER t BEFORE INSERT ON top FOR EACH ROW EXECUTE FUNCTION own()';
$n1->sql('CREATE TABLE leaf PARTITION OF middle DEFAULT');

my $attach = 'ALTER TABLE top ATTACH PARTITION middle FOR VALUES IN (1)';
$n1->fails($_, '42501', qr/permission denied for table leaf/, "$_ needs TRIGGER on all tables below", %app) for $attach, "BEGIN; $attach; COMMIT";
$n1->sql('GRANT TRIGGER ON leaf TO app');
is($n1->try($attach, %app)->{err}, '', 'and succeeds with it');
is($n2->sql(q{SELECT string_agg(adrelid::regclass::text, ',' ORDER BY adrelid::regclass::text) FROM pg_attrdef WHERE adrelid IN ('middle'::regclass, 'leaf'::regclass)}),
	'middle', "another role's partition does not get the serial default");

$n1->sql($_, %app) for 'ALTER TABLE top DETACH PARTITION middle', 'DROP TRIGGER t ON top';
$n1->sql('REVOKE TRIGGER ON leaf FROM app');
my $lagging = $n2->session(%app);
$lagging->query('SELECT paxos_barrier(); SET paxos.read_consistency = local; SET paxos.row_locks = local');
$n2->held_back(
	sub {
		$n1->sql('SET paxos.row_locks = local; CREATE TRIGGER t BEFORE INSERT ON top FOR EACH ROW EXECUTE FUNCTION own()', %app);
		$lagging->ask($attach);
		$n2->poll_sql(qq{SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $lagging->{pid}});
	});
like($lagging->answer, qr/42501/, 'a node that lags does not miss a new trigger');

$n1->sql($_, %app) for "CREATE TABLE parent $columns $by_id", 'CREATE TABLE rest PARTITION OF parent DEFAULT',
  'CREATE TABLE loose (id int, v int NOT NULL CONSTRAINT t CHECK (v > 0))';
for my $case (
	[ 'TRIGGER t AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION closed()', qr/42501: permission denied for function/ ],
	[ 'CONSTRAINT TRIGGER t AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION own()', qr/(?:23505|42710): .*already exists/s ])
{
	my ($trigger, $message) = @$case;
	$n1->sql("CREATE $trigger");
	like($n1->try($_, %app)->{err}, $message, "$_ fails after CREATE $trigger")
	  for 'ALTER TABLE parent ATTACH PARTITION loose FOR VALUES IN (1)', 'CREATE TABLE fresh PARTITION OF parent (CONSTRAINT t CHECK (v > 0)) FOR VALUES IN (2)';
	$n1->sql('DROP TRIGGER t ON parent');
}
is($n1->sql('SELECT alarm FROM paxos.alarms WHERE alarm = $$command failed$$'), '', 'no statement has failed at its slot');

$n1->sql($_, %app) for 'CREATE CONSTRAINT TRIGGER t AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION own()',
  'CREATE TABLE fresh PARTITION OF parent FOR VALUES IN (2)';
is($n2->sql(q{SELECT tgname FROM pg_trigger WHERE tgrelid = 'fresh'::regclass AND NOT tgisinternal}), 't', 'a permitted trigger is cloned');

done_testing();
