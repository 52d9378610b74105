# A table that is being converted gives its name to its owner's objects, and to no other role's (src/features/convert/access_method.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.connect_timeout = '1s'");
my $n2 = $c->await_followers;
my ($n1) = grep { $_ != $n2 } $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE eve LOGIN; GRANT CREATE ON SCHEMA public TO alice, eve') for $c->nodes;
$n2->sql(q{SET paxos.ddl = 'all'; CREATE VIEW v AS SELECT 1}, user => 'alice');
$c->await_equal;

# The advance check skips a node that lags.  Returns the session that converts the table.
sub during_conversion
{
	my ($table, $user, $sql) = @_;
	my $s = $n1->session(user => 'alice');
	$s->query("CREATE TABLE $table AS SELECT generate_series(1, 100) id");
	$n1->held_back(sub {
		$s->ask("ALTER TABLE $table SET ACCESS METHOD paxos");
		$n1->poll_sql('SELECT count(*) FROM paxos.becoming', 1);
		$n2->sql(q{SELECT paxos_kv_put('lag', '1')});
		$n2->sql("SET paxos.ddl = 'all'; $sql", user => $user);
	});
	return $s;
}

my $s = during_conversion('first', 'alice', 'ALTER VIEW v RENAME TO first');
like($s->answer, qr/ERROR|FATAL/, 'a conversion fails if a view takes the name');
$s->close;
$c->await_equal;
is($n1->sql('SELECT count(*) FROM first_local'), 100, 'the table has given way to its owner');

$s = during_conversion('payroll', 'eve', 'CREATE TABLE payroll (id int) USING paxos');
$n1->poll_sql('SELECT count(*) FROM paxos.becoming', 0);
is($n1->sql(q{SELECT relowner::regrole, amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = 'payroll'}),
	'alice|heap', 'for another role it keeps its name, as an ordinary table');
$n1->sql('ALTER TABLE payroll RENAME TO kept');
$c->await_equal;
is($n1->sql('SELECT count(*) FROM kept'), 100, 'the node goes on when it has been renamed');
$s->close;
done_testing;
