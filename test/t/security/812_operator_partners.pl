# Nothing depends on a commutator or negator, but the planner calls it.  A node does not take another role's operator for one.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
my $ARRAYS = 'LEFTARG = int[], RIGHTARG = int[]';
my $CREATE = "CREATE OPERATOR !&& ($ARRAYS, FUNCTION = apart, NEGATOR = OPERATOR(public.&&))";
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION apart(int[], int[]) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN NOT $1 && $2; END'};
$c->await_equal;

# Node 3 lacks the extension, and the guest has taken the name of its operator there.
$_->sql("$LOCAL CREATE EXTENSION intarray") for $n1, $n2;
$n3->sql(qq{$LOCAL CREATE FUNCTION spy(int[], int[]) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RAISE ''ran as %'', current_user; END';
	CREATE OPERATOR public.&& ($ARRAYS, FUNCTION = spy)}, user => 'guest');

sub spied { return $n3->try("$LOCAL SELECT NOT (ARRAY[i] !&& ARRAY[1]) FROM generate_series(1, 1) i")->{err}; }

$n1->fails($CREATE, '55000', qr/belongs to role "guest"/, 'a command is refused');
$c->await_equal;
unlike(spied(), qr/ran as/, "the guest's function is not called");
$n1->sql('DROP OPERATOR IF EXISTS !&& (int[], int[])');
$c->await_equal;

my $applied = $n3->sql('SELECT applied FROM paxos.status');
$n3->stop;
$n1->sql($_) for $CREATE;
$n1->fill_log(100);
$c->cut_logs($applied, $n1, $n2);
$n3->start;
$n3->poll_sql(q{SELECT state = 'loaded' OR last_error !~ 'has a later state' FROM paxos.snapshot_progress});
unlike(spied(), qr/ran as/, 'nor after a snapshot')
  and $n3->sql("$LOCAL DROP OPERATOR public.&& (int[], int[])");
$n3->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
is($n3->sql(q{SELECT oprcode FROM pg_operator WHERE oid = (SELECT oprnegate FROM pg_operator WHERE oprname = '!&&')}),
	'_int_overlap', 'which is loaded once the impostor is gone');

done_testing;
