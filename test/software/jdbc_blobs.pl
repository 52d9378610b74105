# Large objects through pgJDBC, which uses the fast-path interface: as an ORM stores a BLOB, on two nodes at once.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $driver = '/usr/share/java/postgresql.jar';
plan skip_all => 'pgJDBC is not installed' if !-e $driver;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE TABLE letter (id int PRIMARY KEY, body oid)');

my $source = <<'JAVA';
import java.io.ByteArrayInputStream;
import java.sql.*;
import java.util.*;

class Client {
    static Blob find(Connection connection, int id) throws SQLException {
        ResultSet rows = connection.createStatement().executeQuery("SELECT body FROM letter WHERE id = " + id);
        rows.next();
        return rows.getBlob(1);
    }

    // Prints how many values have come back unchanged.
    public static void main(String[] urls) throws SQLException {
        Connection[] nodes = {DriverManager.getConnection(urls[0]), DriverManager.getConnection(urls[1])};
        byte[] data = new byte[100000];
        int same = 0;

        new Random(1).nextBytes(data);
        for (int id = 0; id < 20; id += 2) {
            for (int i = 0; i < 2; i++) {
                nodes[i].setAutoCommit(false);
                PreparedStatement insert = nodes[i].prepareStatement("INSERT INTO letter VALUES (?, ?)");
                insert.setInt(1, id + i);
                insert.setBlob(2, new ByteArrayInputStream(data));
                insert.executeUpdate();
            }
            nodes[0].commit();
            nodes[1].commit();

            Blob theirs = find(nodes[0], id + 1);
            same += Arrays.equals(theirs.getBytes(1, data.length), data) ? 1 : 0;
            theirs.setBytes(3, new byte[] {1, 2});
            theirs.truncate(4);
            nodes[0].commit();
            same += Arrays.equals(find(nodes[1], id + 1).getBytes(1, 100), new byte[] {data[0], data[1], 1, 2}) ? 1 : 0;
            nodes[1].commit();
        }
        System.out.print(same);
    }
}
JAVA
open my $file, '>', "$c->{dir}/Client.java" or die "Client.java: $!\n";
print {$file} $source;
close $file or die "Client.java: $!\n";

open my $output, '-|', 'java', '-cp', $driver, "$c->{dir}/Client.java", map { "jdbc:postgresql://127.0.0.1:$_->{port}/postgres?user=postgres" } $c->nodes
  or die "java: $!\n";
my $said = <$output>;
close $output;
is($said, 20, 'each node reads and changes what the other has written');
$c->same_everywhere('SELECT count(*), sum(hashtext(format($$%s %s %s$$, loid, pageno, data))) FROM pg_largeobject', 'the nodes agree');
done_testing;
