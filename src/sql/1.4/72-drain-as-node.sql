-- "paxosctl run" drains its node as the nodes' role if the superuser's password has changed.
GRANT EXECUTE ON FUNCTION paxos.drain TO paxos_peer;
