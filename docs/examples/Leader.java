// Leader election with a lease and a fencing token (docs/coordination.md).
import java.sql.*;
import java.util.concurrent.*;

class Leader {
    static String database = "jdbc:postgresql://db1,db2,db3/app?connectTimeout=3&prepareThreshold=0";
    static int ttl = 15;

    interface Work {
        void run(Statement statement) throws SQLException;
    }

    private final Object session;
    private volatile long certainUntil;

    private Leader(String label) throws SQLException {
        session = ask("SELECT paxos_session_open(? * interval '1s', ?)", ttl, label);
        keep();
    }

    private static Object ask(String sql, Object... arguments) throws SQLException {
        try (var connection = DriverManager.getConnection(database); var statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < arguments.length; i++)
                statement.setObject(i + 1, arguments[i]);
            var row = statement.executeQuery();
            row.next();
            return row.getObject(1);
        }
    }

    private void keep() {
        long asked = System.nanoTime();
        try {
            var left = (Number) ask("SELECT extract(epoch FROM paxos_session_keep(?))", session);
            certainUntil = asked + (long) (left.doubleValue() * 1e9);
        } catch (SQLException error) {                  // after a failed call, the last guarantee still holds
            if ("55000".equals(error.getSQLState()))    // the lease has ended
                certainUntil = asked;
        }
    }

    /** Waits until this program leads, and calls work repeatedly while it does. */
    static void lead(String label, Work work) throws SQLException {
        var leader = new Leader(label);
        var timer = Executors.newSingleThreadScheduledExecutor();
        timer.scheduleWithFixedDelay(leader::keep, ttl * 333, ttl * 333, TimeUnit.MILLISECONDS);
        try {
            Object token = null;
            while (token == null)
                token = ask("SELECT paxos_lock('leader', session => ?, stay => true)", leader.session);
            while (leader.certainUntil - System.nanoTime() > 0) {
                try (var connection = DriverManager.getConnection(database); var statement = connection.createStatement()) {
                    connection.setAutoCommit(false);
                    statement.execute("SET LOCAL paxos.fence = " + token);
                    work.run(statement);
                    connection.commit();
                } catch (SQLException error) {
                    if (!"40001".equals(error.getSQLState()))
                        throw error;
                }
            }
        } finally {
            timer.shutdownNow();
            ask("SELECT paxos_session_close(?)", leader.session);
        }
    }
}
