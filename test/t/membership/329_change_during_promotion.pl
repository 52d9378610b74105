# A membership change does not fail because the leader promotes a new member meanwhile (src/entry/admin/member_change.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 5, form => 0);
my ($n1, $n2, $n3, $n4, $n5) = $c->nodes;
$n1->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n1) . q{], '{first}')});

# A node cannot load the snapshot, and so is not promoted, until it has the table's owner.
$n1->sql($_) for 'CREATE ROLE app', 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'ALTER TABLE t OWNER TO app';

sub promote
{
	my ($node) = @_;
	my $voters = $n1->sql('SELECT voters FROM paxos.status');
	$node->sql('CREATE ROLE app');
	return $n1->poll_sql("SELECT voters > $voters FROM paxos.status");
}

# A lock on the table of the same name delays these functions, which a change calls after it has read the members.
$n1->sql(<<'SQL');
CREATE TABLE configure ();
CREATE TABLE form_contents ();
GRANT SELECT ON configure, form_contents TO PUBLIC;
ALTER FUNCTION paxos.configure RENAME TO real_configure;
ALTER FUNCTION paxos.form_contents RENAME TO real_form_contents;
CREATE FUNCTION paxos.configure(uuid, int, int, bigint, bytea, boolean, int, OUT result int, OUT slot bigint, OUT why text)
	LANGUAGE sql AS 'TABLE public.configure; SELECT paxos.real_configure($1, $2, $3, $4, $5, $6, $7)';
CREATE FUNCTION paxos.form_contents() RETURNS text LANGUAGE sql AS 'TABLE public.form_contents; SELECT paxos.real_form_contents()';
SQL

sub overtaken
{
	my ($call, $function, $code) = @_;
	my $blocker = $n1->session;
	$blocker->query("BEGIN; LOCK $function");
	my $change = $n1->start_sql("SELECT $call");
	$n1->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE relation = '$function'::regclass AND NOT granted");
	$code->();
	$blocker->end;
	return $n1->finish_sql($change)->{sqlstate};
}

sub addition
{
	my ($node, $name) = @_;
	return 'paxos_add_member(' . $c->members($node) . ", '$name')";
}

sub voters { return $n1->sql_after_barrier(q{SELECT string_agg(name, ' ' ORDER BY name) FROM paxos.members WHERE voter}); }

$n1->sql('SELECT ' . addition($n2, 'b'));
is(overtaken(addition($n3, 'c'), 'form_contents', sub { promote($n2) }), '00000', 'a promotion while a new node is examined');
is(overtaken(addition($n4, 'd'), 'configure', sub { promote($n3) }), '00000', '... and when it has recorded its identity');
is(overtaken(q{paxos_alter_member('d', name => 'e')}, 'configure', sub { promote($n4) }), '00000', '... of a node that is being renamed');
is(voters(), 'b c e first', 'all changes and promotions have taken effect');

is(overtaken(addition($n5, 'x'), 'form_contents', sub { $n1->sql(q{SELECT paxos_alter_member('e', name => 'd')}) }),
	'40001', 'the change of another call is a conflict');
$n1->sql('SELECT ' . addition($n5, 'x'));
is(overtaken(q{paxos_demote_member('x')}, 'configure', sub { promote($n5) }), '00000', 'a promotion of a node that is being demoted');
is(voters(), 'b c d first', '... is undone');

$n5->sql('INSERT INTO t VALUES (1)');
$c->same_everywhere('TABLE t', 'all nodes follow the log');
done_testing;
