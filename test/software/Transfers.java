// A small XA transaction manager for xa.pl.  It presumes abort: a transfer is committed if it is in the
// file of decisions.
//
// Usage: Transfers {undecided | decided | half | recover} DECISIONS PORT PORT
import java.io.FileOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.XAConnection;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.postgresql.xa.PGXADataSource;

public class Transfers {
    record Branch(String transfer) implements Xid {
        public int getFormatId() { return 1; }
        public byte[] getGlobalTransactionId() { return transfer.getBytes(); }
        public byte[] getBranchQualifier() { return new byte[] {1}; }
    }

    record Bank(XAResource resource, Statement statement) {
        static Bank at(String port) throws SQLException {
            PGXADataSource source = new PGXADataSource();
            source.setUrl("jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=postgres");
            XAConnection connection = source.getXAConnection();
            return new Bank(connection.getXAResource(), connection.getConnection().createStatement());
        }

        void prepare(Branch branch, int account, int amount) throws SQLException, XAException {
            resource.start(branch, XAResource.TMNOFLAGS);
            statement.execute("UPDATE account SET balance = balance + " + amount + " WHERE id = " + account);
            statement.execute("INSERT INTO transfer VALUES ('" + branch.transfer + "')");
            resource.end(branch, XAResource.TMSUCCESS);
            resource.prepare(branch);
        }
    }

    static void stopIf(boolean wanted) throws InterruptedException {
        if (wanted) {
            System.out.println("stopped");
            Thread.currentThread().join();
        }
    }

    static void transfer(Bank from, Bank to, int account, FileOutputStream decisions, String stop) throws Exception {
        Branch branch = new Branch(UUID.randomUUID().toString());
        int amount = ThreadLocalRandom.current().nextInt(1, 100);

        from.prepare(branch, account, -amount);
        to.prepare(branch, account, amount);
        stopIf(stop.equals("undecided"));
        decisions.write((branch.transfer + "\n").getBytes());
        stopIf(stop.equals("decided"));
        from.resource.commit(branch, false);
        stopIf(stop.equals("half"));
        to.resource.commit(branch, false);
    }

    // The threads meet on three accounts.  One that has failed leaves its branches to recovery.
    static void keepTransferring(String[] args, FileOutputStream decisions) {
        try {
            Bank from = Bank.at(args[2]);
            Bank to = Bank.at(args[3]);
            while (true) {
                transfer(from, to, ThreadLocalRandom.current().nextInt(1, 4), decisions, "");
            }
        } catch (Exception e) {
            System.out.println("failed: " + e + ": " + e.getCause());
        }
    }

    static void recover(Bank bank, List<String> decided) throws XAException {
        for (Xid xid : bank.resource.recover(XAResource.TMSTARTRSCAN)) {
            if (decided.contains(new String(xid.getGlobalTransactionId()))) {
                bank.resource.commit(xid, false);
                System.out.println("committed");
            } else {
                bank.resource.rollback(xid);
                System.out.println("rolled back");
            }
        }
    }

    public static void main(String[] args) throws Exception {
        if (args[0].equals("recover")) {
            List<String> decided = Files.readAllLines(Path.of(args[1]));
            recover(Bank.at(args[2]), decided);
            recover(Bank.at(args[3]), decided);
            return;
        }
        FileOutputStream decisions = new FileOutputStream(args[1], true);
        for (int i = 0; i < 4; i++) {
            new Thread(() -> keepTransferring(args, decisions)).start();
        }
        transfer(Bank.at(args[2]), Bank.at(args[3]), 20, decisions, args[0]);
    }
}
