# Rows that go with a session: a foreign key to paxos.session, and whoever has ended it deletes them
# (leases/sweep.c).
#
# Fails without each of these:
#	what refers to a session is deleted by the owner of its table
#	what objects holds back its own session alone
#	a foreign key cannot keep a session that has ended, and refers to nothing that an end or an unlock changes
#		(parent_of() in ddl/origin/foreign_key.c) ("only the number", "nor can")
#	deferred triggers fire with the sweep, and not as the keeper at its commit
#	as many sessions as there may be wait when something objects to them
#	a statement can open the session to which its row refers
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE alice; GRANT ALL ON SCHEMA public TO alice') for $c->nodes;
$n1->sql('GRANT REFERENCES, SELECT ON paxos.session TO alice');
$n1->sql('SET ROLE alice; CREATE TABLE worker (host text PRIMARY KEY, session bigint NOT NULL REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
$n1->sql('SET ROLE alice; CREATE TABLE job (id int PRIMARY KEY, claimed_by bigint REFERENCES paxos.session ON DELETE SET NULL) USING paxos');

my $s = $n2->session;
my $id = $s->query('SELECT paxos_session()');
$s->query("INSERT INTO worker VALUES ('a', $id)");
$s->query("INSERT INTO job VALUES (1, $id), (2, NULL)");
my $other = $n3->sql("SELECT paxos_session_open('1 day')");
$n1->sql("INSERT INTO worker VALUES ('b', $other)");
is($c->same_everywhere('SELECT count(*) FROM worker', 'rows'), 2, 'rows of two sessions');
$s->close;
$n1->poll_sql('SELECT string_agg(host, $$ $$) FROM worker', 'b');
pass('the connection ends, and its row has gone');
$n1->poll_sql('SELECT count(*) FROM paxos.session', 1);
is($n1->sql('SELECT count(*) FROM job WHERE claimed_by IS NULL'), 2, 'the job is free again');
$n1->fails("INSERT INTO worker VALUES ('a', $id)", '23503', qr/foreign key/, 'nobody can refer to it any more');

# ---- somebody objects --------------------------------------------------------------------------------
$n1->sql(q{CREATE TABLE who (id int PRIMARY KEY, name text) USING paxos; GRANT ALL ON who TO alice});
$_->sql(q{SET ROLE alice; CREATE FUNCTION object() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	IF old.host = 'b' THEN RAISE EXCEPTION 'not b'; END IF;
	INSERT INTO public.who VALUES (1, current_user) ON CONFLICT DO NOTHING;
	RETURN old; END$$}) for $c->nodes;
$n1->sql('SET ROLE alice; CREATE TRIGGER object AFTER DELETE ON worker FOR EACH ROW EXECUTE FUNCTION object()');
my $third = $n3->sql("SELECT paxos_session_open('1 day')");
$n1->sql("INSERT INTO worker VALUES ('c', $third)");
$n3->sql("SELECT paxos_session_close($other), paxos_session_close($third)");
$n1->poll_sql("SELECT count(*) FROM worker WHERE host = 'c'", 0);
$n1->poll_sql("SELECT count(*) FROM paxos.sessions WHERE session = $third", 0);
is($n1->sql("SELECT session, ended FROM paxos.sessions"), "$other|closed", 'what objects holds back its own session');
is($n1->sql('SELECT name FROM who'), 'alice', 'triggers fire as the owner of the table');
$n1->sql('DROP TRIGGER object ON worker');
$n1->poll_sql('SELECT count(*) FROM paxos.session', 0);
is($n1->sql('SELECT count(*) FROM worker'), 0, 'and not for ever');
$c->await_equal;

# ---- a deferred trigger ------------------------------------------------------------------------------
$n1->sql(q{SET ROLE alice; CREATE CONSTRAINT TRIGGER object AFTER DELETE ON worker DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION object()});
$n1->sql(q{DELETE FROM who; INSERT INTO worker VALUES ('d', paxos_session())});
$n1->poll_sql('SELECT name FROM who', 'alice');
pass('a connection opens its session with the row that needs one, and a deferred trigger fires as the owner');
$n1->poll_sql('SELECT count(*) FROM paxos.session', 0);
$n1->fails(q{INSERT INTO worker VALUES ('e', paxos_lock('e'))}, '25001', qr/paxos_lock\(\) cannot run in a transaction/, 'a lock is not waited for within a change');
$n1->sql('DROP TRIGGER object ON worker');

# ---- many to which something objects -----------------------------------------------------------------
# The last of them is tried now and then, as the others are.
my $many = 110;
$_->sql(q{SET ROLE alice; CREATE SEQUENCE tries; CREATE FUNCTION object_to_all() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	IF old.host = '} . $many . q{' THEN PERFORM nextval('public.tries'); END IF;
	RAISE EXCEPTION 'no'; END$$}) for $c->nodes;
$n1->sql('SET ROLE alice; CREATE TRIGGER object AFTER DELETE ON worker FOR EACH ROW EXECUTE FUNCTION object_to_all()');
$n1->sql("SELECT count(paxos_session_open('1 day', session => i)) FROM generate_series(1, $many) i");
$n1->sql("INSERT INTO worker SELECT i, i FROM generate_series(1, $many) i");
$n1->sql("SELECT count(paxos_session_close(i)) FROM generate_series(1, $many) i");
$n1->poll_sql('SELECT is_called FROM tries');
my $seen = $n1->sql('SELECT clock_timestamp()');
$n1->poll_sql("SELECT clock_timestamp() > '$seen'::timestamptz + interval '3s'");
cmp_ok($n1->sql('SELECT last_value FROM tries'), '<=', 3, 'one of many is not tried again and again');
$n1->sql('DROP TRIGGER object ON worker');
$n1->poll_sql('SELECT count(*) FROM paxos.session', 0);

# ---- what else a foreign key could say -------------------------------------------------------------
$n1->fails('CREATE TABLE no (session bigint PRIMARY KEY REFERENCES paxos.session) USING paxos', '0A000', qr/cannot keep a session/, 'a session that has ended is not kept by a row');
$n1->fails('CREATE TABLE no (a bigint PRIMARY KEY, b text, FOREIGN KEY (a, b) REFERENCES paxos.session (id, ended) ON DELETE CASCADE) USING paxos', '0A000', qr/column "id"/, 'only the number can be referred to');
$n1->fails("CREATE TABLE no (a bigint PRIMARY KEY REFERENCES paxos.$_ ON DELETE CASCADE) USING paxos", '0A000', qr/not supported on paxos.\w+/, "nor can paxos.$_") for 'keeper';
$n1->fails('CREATE TABLE no (a bigint PRIMARY KEY REFERENCES paxos.lock (token) ON DELETE CASCADE) USING paxos', '42830', qr/no unique constraint/, 'nor can a token');
done_testing;
