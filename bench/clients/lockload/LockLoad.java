// Load on the locks and sessions of ZooKeeper for bench/workloads/locks.  Modes, arguments and output are those of
// paxos.c; SERVERS are host:port.
//
// A lock is ZooKeeper's recipe: a sequential node of the session, and a watch on the one before it.  (The
// class WriteLock that comes with ZooKeeper waits for ever if that one goes just before it is watched.)
// Commands are transactions of the log.  ZooKeeper's client has two threads for each session, too many for
// ten thousand: 'sessions' speaks the protocol itself, of which it needs a greeting and a ping.
import java.io.*;
import java.net.*;
import java.nio.*;
import java.nio.channels.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.zookeeper.*;

public class LockLoad {
    static final long HOLD_MS = 20;     // a holder keeps the lock so long: the other one waits by then
    static final byte[] VALUE = { '1' };

    static String[] servers;

    static ZooKeeper connect(int number) throws Exception {
        CountDownLatch up = new CountDownLatch(1);
        ZooKeeper z = new ZooKeeper(servers[number % servers.length], 15000, e -> {
            if (e.getState() == Watcher.Event.KeeperState.SyncConnected) up.countDown();
        });
        if (!up.await(60, TimeUnit.SECONDS)) throw new Exception("no connection");
        return z;
    }

    static void ensure(ZooKeeper z, String path) throws Exception {
        try { z.create(path, VALUE, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT); }
        catch (KeeperException.NodeExistsException e) { }
    }

    // The last transaction, without the number of the leader's epoch.
    static long commands() throws Exception {
        String[] at = servers[0].split(":");
        try (Socket s = new Socket(at[0], Integer.parseInt(at[1]))) {
            s.getOutputStream().write("srvr".getBytes());
            for (String line : new String(s.getInputStream().readAllBytes()).split("\n")) {
                if (line.startsWith("Zxid: 0x")) return Long.parseLong(line.substring(8), 16) & 0xffffffffL;
            }
        }
        throw new Exception("the server does not say its zxid");
    }

    static class Lock {
        final ZooKeeper z;
        final String path;
        String id;

        Lock(ZooKeeper z, String path) throws Exception {
            ensure(z, path);
            this.z = z;
            this.path = path;
        }

        void acquire() throws Exception {
            id = z.create(path + "/", VALUE, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
            String mine = id.substring(path.length() + 1);
            for (;;) {
                String before = null;
                for (String c : z.getChildren(path, false)) {
                    if (c.compareTo(mine) < 0 && (before == null || c.compareTo(before) > 0)) before = c;
                }
                if (before == null) return;
                CountDownLatch gone = new CountDownLatch(1);
                if (z.exists(path + "/" + before, e -> gone.countDown()) != null) gone.await();
            }
        }

        void release() throws Exception { z.delete(id, -1); }
    }

    interface Work { void run(int client) throws Exception; }

    static Thread[] begin(int n, Work work) {
        Thread[] threads = new Thread[n];
        for (int i = 0; i < n; i++) {
            final int client = i;
            threads[i] = new Thread(() -> {
                try { work.run(client); }
                catch (Exception e) { fail(e); }
            });
            threads[i].start();
        }
        return threads;
    }

    static void fail(Exception e) {
        e.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    static void write(String path, List<String> lines) throws IOException {
        try (PrintWriter out = new PrintWriter(new BufferedWriter(new FileWriter(path)))) {
            for (String line : lines) out.println(line);
        }
    }

    static void pairs(boolean put, int n, double seconds, double warmup, String path) throws Exception {
        AtomicInteger phase = new AtomicInteger();
        CountDownLatch ready = new CountDownLatch(n);
        List<String> all = Collections.synchronizedList(new ArrayList<>());
        Thread[] threads = begin(n, client -> {
            ZooKeeper z = connect(client);
            String name = "/bench/" + client;
            Lock lock = new Lock(z, name);
            List<String> lines = new ArrayList<>();
            ready.countDown();
            while (phase.get() < 2) {
                int before = phase.get();
                long began = System.nanoTime();
                if (put) z.setData(name, VALUE, -1);
                else lock.acquire();
                long had = System.nanoTime();
                if (!put) lock.release();
                long done = System.nanoTime();
                if (before != 1 || phase.get() != 1) continue;
                lines.add((put ? "put " : "acquire ") + (had - began) / 1000);
                if (!put) lines.add("release " + (done - had) / 1000);
            }
            all.addAll(lines);
        });
        ready.await();
        Thread.sleep((long) (warmup * 1000));
        phase.set(1);
        Thread.sleep((long) (seconds * 1000));
        phase.set(2);
        for (Thread t : threads) t.join();
        write(path, all);
    }

    static void handover(int rounds, String path) throws Exception {
        AtomicLong releasedAt = new AtomicLong();
        List<String> lines = Collections.synchronizedList(new ArrayList<>());
        for (Thread t : begin(2, client -> {
            Lock lock = new Lock(connect(client), "/bench/turns");
            for (int i = 0; i < rounds; i++) {
                lock.acquire();
                long had = System.nanoTime();
                if (releasedAt.get() != 0 && i > 1) lines.add("handover " + (had - releasedAt.get()) / 1000);
                Thread.sleep(HOLD_MS);
                releasedAt.set(System.nanoTime());
                lock.release();
            }
        })) t.join();
        write(path, lines);
    }

    static void queue(int n) throws Exception {
        ZooKeeper z = connect(0);
        Lock holder = new Lock(z, "/bench/queue");
        holder.acquire();
        Thread[] threads = begin(n, client -> {
            Lock lock = new Lock(connect(client), "/bench/queue");
            lock.acquire();
            lock.release();
        });
        while (z.getChildren("/bench/queue", false).size() <= n) Thread.sleep(20);
        long before = commands();
        Thread.sleep(3000);
        long waited = commands();
        long began = System.nanoTime();
        holder.release();
        for (Thread t : threads) t.join();
        System.out.println((System.nanoTime() - began) / 1000 + " " + (waited - before) + " " + (commands() - waited));
    }

    static void send(SocketChannel channel, ByteBuffer message) throws IOException {
        message.putInt(0, message.position() - 4).flip();
        while (message.hasRemaining()) channel.write(message);
    }

    static void sessions(int n, int seconds, int ttl) throws Exception {
        SocketChannel[] channels = new SocketChannel[n];
        Selector selector = Selector.open();
        ByteBuffer answers = ByteBuffer.allocate(1 << 16);
        for (int i = 0; i < n; i++) {
            String[] at = servers[i % servers.length].split(":");
            channels[i] = SocketChannel.open(new InetSocketAddress(at[0], Integer.parseInt(at[1])));
            // version, last zxid seen, time-out, session, password, may it be read-only
            send(channels[i], ByteBuffer.allocate(64).putInt(0).putInt(0).putLong(0).putInt(ttl * 1000).putLong(0)
                 .putInt(16).put(new byte[16]).put((byte) 0));
            if (i % 500 == 499 || i == n - 1) {        // not more than a server has under way
                for (int j = i - i % 500; j <= i; j++) {
                    answers.clear();
                    if (channels[j].read(answers) < 0) throw new Exception("a session was refused");
                    channels[j].configureBlocking(false);
                    channels[j].register(selector, SelectionKey.OP_READ);
                }
            }
        }
        long step = ttl * 1_000_000_000L / 3 / n;
        long first = System.nanoTime();
        long began = first + step * n;        // what was written for them goes to disk before
        int alive = n;
        for (long i = 0; System.nanoTime() - began < seconds * 1_000_000_000L; i++) {
            if (i == n) System.out.println("begin " + commands());
            long wait = first + i * step - System.nanoTime();
            if (wait > 1_000_000) selector.select(wait / 1_000_000);
            else selector.selectNow();
            for (SelectionKey key : selector.selectedKeys()) {
                answers.clear();
                if (((SocketChannel) key.channel()).read(answers) < 0) {
                    key.channel().close();
                    alive--;
                }
            }
            selector.selectedKeys().clear();
            SocketChannel next = channels[(int) (i % n)];
            if (next.isOpen()) send(next, ByteBuffer.allocate(12).putInt(0).putInt(-2).putInt(11));        // a ping
        }
        System.out.println("end " + commands() + " " + alive);
    }

    public static void main(String[] a) throws Exception {
        try {
            servers = a[1].split(",");
            if (!a[0].equals("sessions")) ensure(connect(0), "/bench");
            switch (a[0]) {
                case "put":
                case "pairs":
                    pairs(a[0].equals("put"), Integer.parseInt(a[2]), Double.parseDouble(a[3]), Double.parseDouble(a[4]), a[5]);
                    break;
                case "handover": handover(Integer.parseInt(a[2]), a[3]); break;
                case "queue": queue(Integer.parseInt(a[2])); break;
                case "sessions": sessions(Integer.parseInt(a[2]), Integer.parseInt(a[3]), Integer.parseInt(a[4])); break;
                default: throw new Exception("no such mode");
            }
        } catch (Exception e) { fail(e); }
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }
}
