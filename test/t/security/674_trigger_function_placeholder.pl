# The local function of a trigger goes along with CREATE TRIGGER.  A node that cannot create it gets a placeholder: it
# neither stops, nor answers differently from the origin (src/ddl/apply/placeholder.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
plan skip_all => 'PostgreSQL itself rejects such a function' if $n1->sql('SHOW server_version_num') >= 160_000;

$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
for ([ alone => '%s' ], [ in_block => 'BEGIN; %s; COMMIT' ])
{
	my ($name, $form) = @$_;
	$n1->sql(<<"END", %app);
CREATE TABLE $name (id int PRIMARY KEY) USING paxos;
BEGIN ISOLATION LEVEL SERIALIZABLE;
CREATE FUNCTION $name() RETURNS trigger LANGUAGE plpgsql SET transaction_isolation = serializable AS 'BEGIN RETURN NEW; END';
COMMIT;
END
	$n1->sql(sprintf($form, "CREATE TRIGGER g BEFORE INSERT ON $name FOR EACH ROW EXECUTE FUNCTION $name()"), %app);
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
	is($n2->sql('SELECT stuck FROM paxos.status'), 'f', "$name: the other node continues") or last;
	is($n2->sql("SELECT proowner::regrole FROM pg_proc WHERE proname = '$name'"), 'app', 'the placeholder has the same owner');
	$n2->fails("INSERT INTO $name VALUES (1)", '55000', qr/could not be copied to this node/, 'and rejects what fires the trigger');
}

done_testing;
