# A login trigger that writes to a consensus table keeps neither nodes nor administrators out, and nobody else gets past it.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

plan skip_all => 'login triggers came with PostgreSQL 17' if PaxosCluster::major() < 17;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = 20s\n");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE ROLE app LOGIN;
CREATE ROLE banned LOGIN;
CREATE TABLE seen (who name, application text);
CREATE FUNCTION see() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS $$
BEGIN
	IF session_user = 'banned' THEN RAISE 'not this role'; END IF;
	INSERT INTO public.seen VALUES (session_user, current_setting('application_name'));
END $$;
CREATE EVENT TRIGGER see ON login EXECUTE FUNCTION see();
SQL

# What a client with a list of hosts gets.
sub first_of
{
	my ($user, @nodes) = @_;
	my $conninfo = sprintf 'host=%s port=%s dbname=postgres user=%s', join(',', map { $_->host } @nodes), join(',', map { $_->{port} } @nodes), $user;
	open(my $from, '-|', 'sh', '-c', 'exec "$@" 2>&1', 'sh', "$PaxosCluster::BINDIR/psql", '-XAt', '-c', 'SHOW port', $conninfo) or BAIL_OUT("psql: $!");
	my $said = do { local $/ = undef; <$from> };
	close $from or return "failed: $said";
	return $said =~ s/\n\z//r;
}

is($n2->sql(q{SELECT count(*) FROM seen WHERE who = 'postgres' AND application = 'mine'}, name => 'mine'), 1, 'it fires for an administrator');
like($n3->try('SELECT', user => 'banned', name => $_)->{err}, qr/not this role/, "a role gains nothing as \"$_\"") for 'paxos node', 'paxosctl';

# The read lease still holds.
$n1->sql('TABLE seen') for 1 .. 3;
$_->kill9 for $n2, $n3;
my $alone = $n1->try('SELECT node_id FROM paxos.status');
is($alone->{out}, 1, 'an administrator gets into a node without a majority');
like($alone->{err}, qr/WARNING: .*login triggers were not fired/, '... with a warning');
like(first_of('app', $n1), qr/FATAL: +this node cannot fire login triggers/, 'other roles do not');

$n1->stop;
$_->start for $n2, $n3;
PaxosCluster::poll('a login', sub { $n3->try('SELECT', user => 'app')->{ok} });
pass('the nodes find each other after a restart');
$n1->start;
$c->await_followers;
$n1->sql('CREATE INDEX ON seen (who)');
$n1->sql('SELECT', name => 'paxosctl');
is($n1->sql(q{SELECT count(*) FROM seen WHERE application LIKE 'paxos%'}), 0, 'it has fired neither for nodes nor for paxosctl');

my $proposer = $n1->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
PaxosCluster::poll('a login elsewhere', sub { $n2->try('SELECT', user => 'app')->{ok} });
is(first_of('app', $n1, $n2), $n2->{port}, 'a client with a list of hosts passes over a node that is cut off');
kill 'CONT', $proposer;
done_testing();
