# Extensions stay local in a database that version 1.2 has replicated, until paxos_replicate_database() is called again.
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(private_installation install_files same_dumps);
use Test::More;

my $release = $ENV{PAXOS_1_2_BINDIR} or die "PAXOS_1_2_BINDIR is not set (run scripts/test)\n";

my ($old, $new) = (private_installation($release), private_installation());
install_files($_, 'kit.control' => "default_version = '1'\n", 'kit--1.sql' => <<'SQL') for $old, $new;
CREATE TABLE unit (id serial PRIMARY KEY, name text);
INSERT INTO unit (name) VALUES ('metre');
SELECT pg_extension_config_dump('unit', '');
CREATE VIEW units AS SELECT name FROM unit;
SQL
install_files($_, 'shed.control' => "default_version = '1'\n", 'shed--1.sql' => 'CREATE SCHEMA shed') for $old, $new;
my $c = PaxosCluster->new(nodes => 3, builds => [ ($old) x 3 ]);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE EXTENSION kit', 'CREATE VIEW names AS TABLE units', 'CREATE ROLE app';
$n1->sql(q{INSERT INTO unit (name) VALUES ('inch'); CREATE TABLE mine (id int) USING heap; GRANT SELECT ON units TO app});
$n2->sql(q{INSERT INTO unit (name) VALUES ('foot')});
$n1->sql($_) for 'CREATE EXTENSION shed', 'CREATE SCHEMA IF NOT EXISTS shed';
$c->await_equal;
$c->restart_all_with($new);
$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL) for $c->nodes;

my $names = q{SELECT string_agg(name, ' ' ORDER BY name) FROM names};
is($n3->sql($names), 'metre', 'the upgrade changes nothing');
like($n1->try('ALTER ROLE app CONNECTION LIMIT 9', database => 'template1')->{err}, qr/ERROR: .*on this node only.*Version 1\.2/s,
	'... but a statement about roles from another database fails');
$n1->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'extension tables local' AND detail ~ 'unit'}, 1);

$n1->sql('SELECT paxos_replicate_new_objects()');    # which must not keep the extension from being converted
my $dry_run = $n1->try('SELECT * FROM paxos_conversion_obstacles()');
is($dry_run->{out}, '', 'nothing is in the way');
is(join(', ', $dry_run->{err} =~ /NOTICE:.*?(\w+ \w+) would be converted/g), 'extension kit, sequence unit_id_seq, table unit',
	'the dry run lists what would be converted');
like($dry_run->{err}, qr/WARNING: .*extension "shed" and its tables stay local/, '... which is not an extension with a replicated member');

$n1->sql('SELECT paxos_replicate_database()');
is($n3->sql(q{INSERT INTO unit (name) VALUES ('yard') RETURNING id}), 3, 'the sequence goes on');
is($c->same_everywhere($names, 'the table is replicated'), 'inch metre yard', "... with the caller's rows");
is($n2->sql(q{SELECT content ->> 'name' FROM unit_local}), 'foot', 'a row that only another node had is kept there');
is($n3->sql(q{SELECT to_regclass('unit_local'), to_regclass('mine')}), '|', 'what was made local on purpose stays so');
$n1->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'extension tables local'}, 0);
$n1->sql('DROP TABLE mine');
$n2->sql('DROP TABLE unit_local');
same_dumps($c, 'afterwards');

done_testing;
