# The leader elections of docs/examples, in Python and in Java, each run twice, through PgBouncer with a
# connection for each transaction: one leads.  It is paused in the middle of its work, and what it writes late is refused; its node
# is cut off, and it stops before the other one begins.
#
# Fails without: the fence, and the look at how long the session certainly lives, in each program.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use PaxosCluster;
use PgBouncer;
use Program qw(spew);
use Test::More;

my $driver = '/usr/share/java/postgresql.jar';
plan skip_all => 'PgBouncer, psycopg2 or pgJDBC is not installed' if !PgBouncer::is_installed() || system(q{python3 -c 'import psycopg2' 2>/dev/null}) != 0 || !-e $driver;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my $pooled = PgBouncer::in_front_of($c, 5);

spew($c, $_, PaxosCluster::Node::slurp("$FindBin::RealBin/../../docs/examples/$_")) for qw(leader.py Leader.java);

# Work of two kinds: a row of a table, and a line of a file, which no fence protects.
spew($c, 'candidate.py', <<'PY');
import os, sys, time
import leader
name, kind, port = sys.argv[1:]
leader.DATABASE = f"host=127.0.0.1 port={port} dbname={'node1' if name == 'ada' else 'node2'} user=postgres"
leader.TTL = 6
def line(file, text):
    with open(file, 'a') as f:
        f.write(text + '\n')
def row(cursor):
    line(name, 'begins')
    while os.path.exists('gate'):
        time.sleep(0.01)
    cursor.execute("INSERT INTO done (token, name) VALUES (current_setting('paxos.fence')::bigint, %s)", [name])
    time.sleep(0.05)
def outside(cursor):
    line('outside', name)
    time.sleep(0.05)
while True:
    try:
        leader.lead(name, {'row': row, 'outside': outside}[kind])
        line(name, 'nothing is certain')
    except leader.psycopg2.Error as error:
        line(name, str(error.pgcode))
        time.sleep(0.1)
PY
spew($c, 'Candidate.java', <<'JAVA');
import java.nio.file.*;
import java.sql.*;

class Candidate {
    static void line(String file, String text) {
        try {
            Files.writeString(Path.of(file), text + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (java.io.IOException error) {
            throw new RuntimeException(error);
        }
    }

    static void pause(int ms) {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException error) {
            throw new RuntimeException(error);
        }
    }

    public static void main(String[] arguments) {
        String name = arguments[0];
        String node = name.equals("ada") ? "node1" : "node2";
        Leader.database = Leader.database.replace("db1,db2,db3/app", "127.0.0.1:" + arguments[2] + "/" + node) + "&user=postgres";
        Leader.ttl = 6;
        Leader.Work row = statement -> {
            line(name, "begins");
            while (Files.exists(Path.of("gate")))
                pause(10);
            statement.execute("INSERT INTO done (token, name) VALUES (current_setting('paxos.fence')::bigint, '" + name + "')");
            pause(50);
        };
        Leader.Work outside = statement -> {
            line("outside", name);
            pause(50);
        };
        while (true) {
            try {
                Leader.lead(name, arguments[1].equals("row") ? row : outside);
                line(name, "nothing is certain");
            } catch (SQLException error) {
                line(name, error.getSQLState());
                pause(100);
            }
        }
    }
}
JAVA
is(system("cd '$c->{dir}' && javac Candidate.java Leader.java"), 0, 'the Java is compiled');

my %command = (python => [ 'python3', 'candidate.py' ], java => [ 'java', '-cp', ".:$driver", 'Candidate' ]);

my %running;
sub candidate
{
	my ($name, $kind, $language) = @_;
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		chdir $c->{dir};
		open STDOUT, '>>', "$name.out";
		open STDERR, '>&', \*STDOUT;
		exec @{ $command{$language} }, $name, $kind, $pooled->{port} or POSIX::_exit(127);
	}
	$running{$name} = $pid;
	return;
}
sub end_candidates
{
	kill 'KILL', values %running;
	waitpid $_, 0 for values %running;
	%running = ();
	unlink map { "$c->{dir}/$_" } qw(ada bob outside gate);
	$n1->sql("SELECT paxos_session_close(session) FROM paxos.sessions WHERE ended = ''");
	$n1->poll_sql('SELECT count(*) FROM paxos.locks', 0);
	return;
}
END { kill 'KILL', values %running }

sub said { my ($file) = @_; return PaxosCluster::Node::slurp("$c->{dir}/$file") }
sub leads { my ($n, $name) = @_; return $n->poll_sql("SELECT label FROM paxos.locks WHERE name = 'leader' AND held", $name) }
sub both_are_there { return $n2->poll_sql("SELECT count(*) FROM paxos.locks WHERE name = 'leader'", 2) }

# ---- paused in the middle of its work -----------------------------------------------------------------------------
$n1->sql('CREATE TABLE done (id serial PRIMARY KEY, token bigint, name text) USING paxos');
$c->await_equal;
sub paused
{
	my ($language) = @_;
	$n1->sql('DELETE FROM done');
	$c->await_equal;
	candidate('ada', 'row', $language);
	$n2->poll_sql("SELECT count(*) > 2 FROM done WHERE name = 'ada'");
	candidate('bob', 'row', $language);
	both_are_there();
	leads($n2, 'ada');
	is($n2->sql("SELECT count(*) FROM done WHERE name = 'bob'"), 0, "$language: one leads, and the other one waits");
	spew($c, 'gate', '');
	PaxosCluster::poll('ada is in the middle of it', sub {
		my $rows = $n1->sql("SELECT count(*) FROM done WHERE name = 'ada'");
		return $rows < (() = said('ada') =~ /^begins$/mg);
	});
	kill 'STOP', $running{ada};
	leads($n2, 'bob');
	my $of_ada = $n2->sql_after_barrier("SELECT count(*), max(token) FROM done WHERE name = 'ada'");
	unlink "$c->{dir}/gate";
	$n2->poll_sql("SELECT count(*) > 2 FROM done WHERE name = 'bob'");
	my $said = length said('ada');
	kill 'CONT', $running{ada};
	both_are_there();
	like(substr(said('ada'), $said), qr/^(55P03|nothing is certain)$/m, 'who was paused learns it');
	is($n2->sql_after_barrier("SELECT count(*), max(token) FROM done WHERE name = 'ada'"), $of_ada, 'and nothing that was late is there');
	end_candidates();
	return;
}

# ---- cut off: it works outside of the database, where no fence protects --------------------------------------------------
sub cut_off
{
	my ($language) = @_;
	candidate('ada', 'outside', $language);
	leads($n2, 'ada');
	PaxosCluster::poll('ada works', sub { said('outside') =~ /ada/ });
	candidate('bob', 'outside', $language);
	both_are_there();
	$c->cut([1], [ 2, 3 ]);
	PaxosCluster::poll('bob works', sub { (() = said('outside') =~ /bob/g) > 20 });
	like(said('outside'), qr/\A(ada\n)+(bob\n)*bob\z/, "$language: who is cut off has stopped when the other one begins");
	$c->heal;
	$c->await_followers;
	end_candidates();
	return;
}

for my $language (sort keys %command)
{
	paused($language);
	cut_off($language);
}
done_testing();
