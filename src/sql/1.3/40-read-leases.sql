-- 40-read-leases.sql
--    Read leases (reads/read_lease.c) give these objects a wider meaning.

COMMENT ON COLUMN paxos.acceptor.longest_lease_us IS 'longest lease for reads that this node has been told of, in microseconds';
COMMENT ON COLUMN paxos.stats.lease_reads IS 'linearizable reads of this node''s sessions that needed none, as it held a read lease';
