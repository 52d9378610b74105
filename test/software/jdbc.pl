# pgJDBC in a replicated database: targetServerType=primary passes over nodes that cannot write, and a
# SERIALIZABLE transaction sees what was committed through another node.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $driver = '/usr/share/java/postgresql.jar';
plan skip_all => 'pgJDBC is not installed' if !-e $driver;

my $c = PaxosCluster->new(nodes => 3, relay => 1, prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $witness) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY)');

my $source = <<'JAVA';
import java.sql.*;

class Client {
    static String value(Connection connection, String sql) throws SQLException {
        try (ResultSet rows = connection.createStatement().executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }

    // Writes through the first URL and reads through the second; prints the reader's port and the rows it missed.
    public static void main(String[] urls) throws SQLException {
        Connection writer = DriverManager.getConnection(urls[0]);
        Connection reader = DriverManager.getConnection(urls[1]);
        int missed = 0;

        reader.setAutoCommit(false);
        reader.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        for (int i = 0; i < 50; i++) {
            String id = value(writer, "INSERT INTO t SELECT count(*) FROM t RETURNING id");
            missed += 1 - Integer.parseInt(value(reader, "SELECT count(*) FROM t WHERE id = " + id));
            reader.commit();
        }
        System.out.print(value(reader, "SHOW port") + " " + missed);
    }
}
JAVA
open my $file, '>', "$c->{dir}/Client.java" or die "Client.java: $!\n";
print {$file} $source;
close $file or die "Client.java: $!\n";

sub url
{
	my (@nodes) = @_;
	return 'jdbc:postgresql://' . join(',', map { "127.0.0.1:$_->{port}" } @nodes) . '/postgres?user=postgres&targetServerType=primary';
}

sub run_client
{
	my (@nodes) = @_;
	open my $output, '-|', 'java', '-cp', $driver, "$c->{dir}/Client.java", url($n1), url(@nodes) or die "java: $!\n";
	my $said = <$output>;
	close $output;
	return $said;
}

is(run_client($witness, $n2, $n1), "$n2->{port} 0", 'it passes over a witness, and misses no row');
$n1->sql(q{SELECT paxos_transfer_leadership('1')});
$c->cut([2], [ 1, 3 ]);
is(run_client($n2, $witness, $n1), "$n1->{port} 0", 'it passes over a node without a majority');

done_testing;
