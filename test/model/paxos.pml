/*
 * paxos.pml
 *	  A model of the consensus protocol for Spin: ballots, streams, recovery, a
 *	  change of configuration, and linearizable reads.
 *
 * Section numbers refer to docs/protocol.md, and function names to src/core.
 * README.md explains what the model abstracts, and how to run it.
 *
 * There are no channels.  What a leader has sent in a ballot follows from the
 * record of that ballot, which outlives the leadership.  An acceptor can act on
 * any such message at any later time, or never.  Answers accumulate in the same
 * record, and the leader acts on them at any later time, or never.
 */

/* ---- parameters ---- */

#define NODES	3
#define ALL		7				/* a set of nodes has bit n for node n */

#ifndef BALLOTS
#define BALLOTS	2
#endif
#ifndef SLOTS
#define SLOTS	2
#endif
#ifndef WINDOW
#define WINDOW	SLOTS			/* entries in a promise; 64 in the code */
#endif
#ifndef OLD
#define OLD		ALL				/* the first voters; must include node 0 */
#endif
#ifndef NEW
#define NEW		OLD				/* the voters that a leader can change to */
#endif
#if BALLOTS > 7 || SLOTS > 4
#error "at most 7 ballots and 4 slots"
#endif

/*
 * Switches, which are off unless they are defined:
 *
 *	ELECTED		ballot 1 starts as a ready leader, with its no-op in slot 0
 *	FETCH		nodes fetch chosen entries from each other
 *	READS		reads through the read index
 *	LEASES		reads under read leases
 *	ALL_READS	also follow the reads that cannot be stale
 *	EARLY		a leader can let other nodes count the votes for a slot
 *
 * WITHOUT=name removes one of these rules, which README.md describes.
 */
mtype = {
	nothing,
	promise_binds, local_promise_first, highest_ballot, more_rounds,
	learn_from_stream, fetch_replaces, fetched_first, fetched_rank,
	own_watermark, count_same_ballot, stream_position,
	barrier, discard_config,
	own_noop, confirm_later, answer_in_stream, leader_promised, asker_promised, no_late_sharing,
	leader_waits, learner_waits, grant_marks, majority_confirms, successor_waits, promise_ends,
	config_waits,
	durable_vote, index_early, config_not_early
};
#ifndef WITHOUT
#define WITHOUT	nothing
#endif
#define RULE(name)	(WITHOUT != name)

/* ---- sets of nodes, and values ---- */

#define NODE(m)			(1 << (m))
#define IN(m, set)		((set) >> (m) & 1)
#define SIZE(set)		(IN(0, set) + IN(1, set) + IN(2, set))
#define MAJORITY(set, voters)	(2 * SIZE((set) & (voters)) > SIZE(voters))

/*
 * A value is the number of the ballot that first proposed it, so no two
 * proposals for a slot are equal.  0 is no value.  Two flags can be added.
 */
#define CONFIG	16				/* it is the configuration NEW */
#define REUSED	8				/* its ballot was used before; only without a rule */

/* ---- state ---- */

typedef Entry
{
	byte value;
	byte ballot;
	bool fetched				/* marked as chosen */
};

/* All of this is durable. */
typedef Acceptor
{
	byte promised;
	Entry log[SLOTS + 1]
};

/* The roles of a ballot's proposer */
#define UNUSED		0
#define COLLECTING	1			/* waits for the promises of a round */
#define DRAINING	2			/* another round follows when all is chosen */
#define PROPOSING	3			/* can propose new values */
#define LEAVING		4			/* is no voter of the new configuration */
#define ENDED		5			/* only its messages remain */

typedef Ballot
{
	byte role;
	byte node;
	byte own_value;
	byte voters;				/* the configuration that governs chosen + 1 */
	byte base;					/* its first w; it has no values up to there */
	byte chosen;
	byte proposed;
	byte early;					/* other nodes can count votes up to here; 0 once that is chosen */
	byte noop;					/* the slot of its own no-op, until that is chosen */
	bool ready;
	byte promises;				/* who has answered in this round */
	byte last;					/* the highest slot that they have reported */
	byte former;				/* holders of earlier ballots that it waits for */
	byte accepted[SLOTS + 1];	/* who has acknowledged a slot above chosen */
	Entry slot[SLOTS + 1]		/* its proposals, and above them the best reports */
};

/* The steps of a read */
#define IDLE		0
#define CONFIRMING	1			/* the leader waits for a majority */
#define IN_STREAM	2			/* the answer is in an Accept */
#define IMMEDIATE	3			/* the answer is in the reply to the request */

typedef Read
{
	byte step;
	byte node;					/* the requester */
	byte ballot;
	byte index;
	byte confirmed;				/* who has acknowledged a later message */
	byte must_see				/* for the property only */
};

/*
 * A read lease.  Leases do not depend on each other, so one is enough: of the first ballot, for any
 * node.  It is assumed to end for its holder before anybody else forgets it.  Its rules only delay
 * steps, so a search need not go on after that.
 */
typedef Lease
{
	byte ballot;				/* 0: nobody has been named yet */
	byte node;
	byte remembered;			/* who has taken an Accept that names it */
	bool granted;				/* the leader has sent the grant, and waits for the holder */
	byte grant_mark;			/* the last proposed slot at that time */
	bool held;					/* the holder's view */
	byte mark
};

Lease lease;
Acceptor acceptor[NODES];
Ballot proposer[BALLOTS + 1];	/* by ballot */
Read request;

/* For the properties: what any node has ever taken to be chosen, and up to which slot. */
byte history[SLOTS + 1];
byte acknowledged;

/* Scratch variables, which have no meaning between two steps */
hidden byte i, j, members, quorum, best, top, found;
hidden byte one_value_per_slot, nothing_lost, no_stale_read;

/*
 * Each proctype runs once for every ballot b, for every b and node n, or for every
 * b, n and slot s.  Consecutive process ids cover all combinations.
 */
#define b	(1 + _pid % BALLOTS)
#define n	(_pid / BALLOTS % NODES)
#define s	(1 + _pid / (BALLOTS * NODES) % SLOTS)
#define A	acceptor[n]
#define B	proposer[b]

#define ACTIVE	(B.role != UNUSED && B.role != ENDED)

/*
 * With COVERAGE, the search reports each of these situations when it first reaches it.
 * Without, a counterexample describes its steps.
 */
mtype = {
	value_recovered, fetched_entry_recovered, configuration_recovered, second_round,
	gap, entry_overwritten, other_value_not_stored, deposed_leader_counts,
	last_ballot_chooses_last_slot, new_voters_choose, follower_learns_first,
	stale_index, read_on_leader, read_on_follower, immediate_answer, read_under_lease,
	successor_held_up
};
#ifdef COVERAGE
hidden byte covered[256];
#define REACH(condition, what) \
	if :: (condition) && !covered[what] -> \
		covered[what] = true; printf("reached "); printm(what); printf("\n") \
	:: else fi
#define SAY(...)	skip
#else
#define REACH(condition, what)	skip
#define SAY(...)	printf(__VA_ARGS__)
#endif

/* ---- what a node knows to be chosen (§ 4) ---- */

#define LOG(m, k)	acceptor[m].log[k]
#define FROM(m, k)	proposer[LOG(m, k).ballot]

/* Slot k of ballot x need not wait for the holder of a lease (§ 9.3).  px_lease_lets_choose() */
#define NOTED(x, k)	(lease.ballot != x || !lease.granted || IN(lease.node, proposer[x].accepted[k]))

/* Promela has no loops in expressions, so these macros spell out the four possible slots. */

/* The voters of slot k, given that the slots before it are chosen. */
#define CHANGED(at, k)	(at < k && history[(at < k -> at : 0)] & CONFIG)
#define VOTERS(k)	(CHANGED(1, k) || CHANGED(2, k) || CHANGED(3, k) || CHANGED(4, k) -> NEW : OLD)

/* Node m has received slot k in a stream, and that ballot's watermark covers it.  advance_chosen() */
#define TOLD(m, k) \
	(k <= (RULE(learn_from_stream) -> FROM(m, k).chosen : proposer[BALLOTS].chosen))

/*
 * Node m has received slot k in a stream, may count its votes, and has heard those of a
 * majority (§ 4.1).  Any vote can reach any node.  count_vote()
 */
#ifdef EARLY
#define VOTES(m, k)	(FROM(m, k).accepted[k] | (RULE(durable_vote) -> 0 : NODE(FROM(m, k).node)))
#define HEARD(m, k) \
	(k <= FROM(m, k).early && MAJORITY(VOTES(m, k), FROM(m, k).voters) && \
	 (!RULE(learner_waits) || k <= lease.grant_mark || NOTED(LOG(m, k).ballot, k)))
#else
#define HEARD(m, k)	false
#endif

#define LEARNS(m, k)	(LOG(m, k).value && (LOG(m, k).fetched || TOLD(m, k) || HEARD(m, k)))

/*
 * The chosen watermark of node m can be k.  The watermark is not part of the state:
 * a step can use any that is possible.  This covers a node that has not been told
 * yet, and one that has lost its watermark in a crash.
 */
#define UP_TO(m, at, k)	(at > k || LEARNS(m, (at > k -> 0 : at)))
#define KNOWS(m, k) \
	(k <= acknowledged && UP_TO(m, 1, k) && UP_TO(m, 2, k) && UP_TO(m, 3, k) && UP_TO(m, 4, k))

/* Does the report x take precedence over y?  merge_entry() */
#define OUTRANKS(x, y) \
	(RULE(fetched_first) && RULE(fetched_rank) && (x.fetched || y.fetched) -> \
	 !y.fetched : x.ballot > y.ballot)

#define SET(entry, its_value, its_ballot, its_mark) \
	entry.value = (its_value); entry.ballot = (its_ballot); entry.fetched = (its_mark)

/* ---- properties ---- */

/*
 * Nothing acknowledged is lost: every majority of the voters of a slot would recover
 * its value from their disks.
 */
inline check_durable(k)
{
	members = VOTERS(k);
	for (quorum : 1 .. (history[k] -> ALL : 0)) {
		if
		:: (quorum & members) == quorum && MAJORITY(quorum, members) ->
			best = (IN(0, quorum) -> 0 : (IN(1, quorum) -> 1 : 2));
			for (i : best + 1 .. NODES - 1) {
				best = (IN(i, quorum) && OUTRANKS(LOG(i, k), LOG(best, k)) -> i : best)
			}
			nothing_lost = (LOG(best, k).value == history[k]);
			assert(nothing_lost)
		:: else
		fi
	}
	skip
}

/* Some node takes a value to be chosen for slot k.  A client can be told so at once. */
inline decide(k, what)
{
	one_value_per_slot = (history[k] == 0 || history[k] == what);
	assert(one_value_per_slot);
	history[k] = what;
	acknowledged = (k > acknowledged -> k : acknowledged);
	check_durable(k)
}

/* A read must see every acknowledged slot, except a configuration, which changes no table. */
#define LAST_WRITE	(history[acknowledged] & CONFIG -> acknowledged - 1 : acknowledged)

/* The read returns the state at its index, or a later one. */
inline return_read()
{
	/* Only without a rule: a session that began later shares the answer. */
	top = (RULE(no_late_sharing) -> request.must_see : LAST_WRITE);
	SAY("the read returns the state at slot %d, and must see slot %d\n", request.index, top);
	no_stale_read = (request.index >= top);
	assert(no_stale_read)
}

/* ---- proposing and counting ---- */

inline propose(what)
{
	SET(B.slot[B.proposed + 1], what, 0, false);
	B.proposed++;
	SAY("ballot %d proposes value %d for slot %d\n", b, B.slot[B.proposed].value, B.proposed)
}

/* count_chosen(), next_round() */
inline advance_watermark()
{
	B.chosen++;
	B.accepted[B.chosen] = 0;
	B.early = (B.early > B.chosen -> B.early : 0);
	if
	:: B.chosen == B.noop -> B.ready = true; B.noop = 0
	:: else
	fi;
	if
	:: B.slot[B.chosen].value & CONFIG ->
		/* The barrier (§ 7): a new round, in the new configuration. */
		B.voters = NEW;
		B.role = (!IN(B.node, NEW) -> LEAVING : (RULE(barrier) -> COLLECTING : PROPOSING))
	:: else ->
		B.role = (B.role == DRAINING && B.chosen == B.proposed -> COLLECTING : B.role)
	fi
}

/*
 * Node m has acknowledged the next slot in this ballot, in a stream or in a promise.
 * px_stream_counts()
 */
#define COUNTS(m) \
	(IN(m, B.accepted[B.chosen + 1]) || \
	 !RULE(count_same_ballot) && acceptor[m].promised <= b && LOG(m, B.chosen + 1).value)
#define COUNTED		(COUNTS(0) | COUNTS(1) << 1 | COUNTS(2) << 2)

active [BALLOTS] proctype leader()
{
	do
	/* Its own no-op, and when that is chosen, batches (§ 3.4). */
	:: d_step {
		B.role == PROPOSING && B.proposed < SLOTS && !B.noop ->
		propose(B.own_value);
		B.noop = (B.ready -> 0 : B.proposed)
	}
#ifdef EARLY
	/* The same, for an origin that learns early (§ 4.1).  px_early_proposed() */
	:: d_step {
		B.role == PROPOSING && B.proposed < SLOTS && !B.noop && (B.ready || !B.former) ->
		propose(B.own_value);
		B.noop = (B.ready -> 0 : B.proposed);
		B.early = B.proposed
	}
#endif
	/* A configuration, with nothing in flight and nothing after it (§ 7). */
	:: d_step {
		B.role == PROPOSING && B.proposed < SLOTS && B.ready && B.voters != NEW && B.chosen == B.proposed &&
		(lease.ballot != b || !RULE(config_waits)) ->
		propose(B.own_value + CONFIG);
		B.early = (RULE(config_not_early) -> 0 : B.proposed);
		B.role = DRAINING
	}
	/* A majority has accepted the next slot (§ 4), and no holder of a lease can miss it (§ 9.3). */
	:: d_step {
		ACTIVE && B.chosen < B.proposed && MAJORITY(COUNTED, B.voters) &&
		(NOTED(b, B.chosen + 1) || !RULE(leader_waits)) &&
		(!(B.former & B.voters) || acceptor[lease.node].promised >= b || !RULE(successor_waits)) ->
		SAY("ballot %d counts slot %d as chosen\n", b, B.chosen + 1);
		REACH(b == BALLOTS && B.chosen + 1 == SLOTS && !history[SLOTS], last_ballot_chooses_last_slot);
		REACH(B.voters != OLD && !history[B.chosen + 1], new_voters_choose);
		REACH(acceptor[B.node].promised > b, deposed_leader_counts);
		decide(B.chosen + 1, B.slot[B.chosen + 1].value);
		advance_watermark()
	}
	/* Only without a rule: the leader adopts the watermark of its acceptor. */
	:: d_step {
		!RULE(own_watermark) && ACTIVE && B.chosen < B.proposed && KNOWS(B.node, B.chosen + 1) ->
		SAY("ballot %d adopts the watermark of node %d\n", b, B.node);
		advance_watermark()
	}
	od
}

/* ---- elections and recovery (§ 3) ---- */

/* Node n takes a Prepare of ballot b, which ends its lease.  px_acceptor_prepare() */
inline promise()
{
	if
	:: b > A.promised ->
		SAY("node %d promises ballot %d\n", n, b);
		A.promised = b;
		lease.held = (lease.held && (lease.node != n || !RULE(promise_ends)))
	:: else
	fi
}

inline end_round(x)
{
	proposer[x].promises = 0;
	proposer[x].last = 0;
	for (i : proposer[x].proposed + 1 .. SLOTS) {
		SET(proposer[x].slot[i], 0, 0, false)
	}
	skip
}

/* A majority has promised: propose what it has reported, or a no-op.  win_round() */
inline win_round()
{
	top = B.chosen + WINDOW;
	REACH(B.last > top, second_round);
	B.role = (B.last > top && RULE(more_rounds) -> DRAINING : PROPOSING);
	do
	:: B.proposed < B.last && B.proposed < top ->
		REACH(B.slot[B.proposed + 1].value && !history[B.proposed + 1], value_recovered);
		REACH(B.slot[B.proposed + 1].fetched, fetched_entry_recovered);
		found = (B.slot[B.proposed + 1].value -> B.slot[B.proposed + 1].value : B.own_value);
		propose(found);
		if
		:: B.slot[B.proposed].value & CONFIG ->
			REACH(true, configuration_recovered);
			B.role = DRAINING;
			break
		:: else
		fi
	:: else -> break
	od;
	end_round(b)
}

/* The promise of node n arrives in the current round.  px_recovery_promise() */
inline merge_promise()
{
	SAY("ballot %d merges the promise of node %d\n", b, n);
	for (i : B.chosen + 1 .. SLOTS) {
		B.last = (A.log[i].value && i > B.last -> i : B.last);
		if
		:: A.log[i].value && i <= B.chosen + WINDOW &&
		   (!B.slot[i].value || RULE(highest_ballot) && OUTRANKS(A.log[i], B.slot[i])) ->
			SET(B.slot[i], A.log[i].value, A.log[i].ballot, A.log[i].fetched)
		:: else
		fi
	}
	B.promises = B.promises | NODE(n);
	B.former = B.former | (IN(n, lease.remembered) && !B.ready -> NODE(lease.node) : 0);
	if
	:: MAJORITY(B.promises, B.voters) -> win_round()
	:: else
	fi
}

/* Node n becomes a candidate, with the watermark w.  px_become_follower(), stand() */
inline stand(w)
{
	SAY("node %d becomes a candidate with ballot %d and watermark %d\n", n, b, w);
	members = VOTERS(w + 1);
	for (j : 1 .. BALLOTS) {
		if
		:: proposer[j].role != UNUSED && proposer[j].node == n ->
			members = (RULE(discard_config) -> members : proposer[j].voters);
			proposer[j].role = ENDED;
			proposer[j].noop = 0;
			proposer[j].ready = false;
			end_round(j)
		:: else
		fi
	}
	B.own_value = (B.role == UNUSED -> b : b + REUSED);
	B.role = COLLECTING;
	B.node = n;
	B.voters = members;
	B.base = w;
	B.chosen = w;
	B.proposed = w;
	B.early = 0;
	for (i : 1 .. SLOTS) {
		SET(B.slot[i], 0, 0, false);
		B.accepted[i] = 0
	}
	if
	:: RULE(local_promise_first) -> promise(); merge_promise()
	:: else
	fi
}

#ifdef ELECTED
#define STARTED	(proposer[1].role != UNUSED)
#else
#define STARTED	true
#endif

/* By symmetry, ballot 1 is that of node 0, and ballot 2 need not be that of node 2. */
#define SYMMETRIC	(IN(1, OLD) == IN(2, OLD) && IN(1, NEW) == IN(2, NEW))
#define MAY_OWN		(n == 0 || b > 1 && !(b == 2 && n == 2 && SYMMETRIC))

active [BALLOTS * NODES * SLOTS] proctype candidate()
{
	do
	/* Any voter can become a candidate at any time, here with the watermark s - 1. */
	:: d_step {
		(B.role == UNUSED || !RULE(local_promise_first) && B.node == n && B.own_value == b) &&
		STARTED && MAY_OWN && b > A.promised && KNOWS(n, s - 1) && IN(n, VOTERS(s)) ->
		stand(s - 1)
	}
	od
}

active [BALLOTS * NODES] proctype prepare()
{
	do
	:: d_step {
		B.role == COLLECTING && b >= A.promised && !IN(n, B.promises) ->
		promise();
		merge_promise()
	}
#ifdef ELECTED
	:: d_step {
		!STARTED && b == 1 && n == 0 ->
		B.role = PROPOSING;
		B.own_value = b;
		B.voters = OLD;
		B.ready = true;
		for (i : 0 .. NODES - 1) {
			acceptor[i].promised = b
		}
		skip
	}
#endif
	od
}

/* ---- streams (§ 4) ---- */

/*
 * Node n can take a message of ballot b.  If it has not promised b yet, the step
 * includes the Prepare that opens the stream.
 */
#define ADMITS	(b >= A.promised || !RULE(promise_binds))

/* Slot s continues the stream, or can be the first of a reopened one.  judge_accept() */
#define SENT	(B.base < s && s <= B.proposed)
#define IN_ORDER	(s <= B.chosen + 1 || IN(n, B.accepted[s - 1]) || !RULE(stream_position))

inline acknowledge()
{
	SAY("node %d accepts slot %d in ballot %d\n", n, s, b);
	lease.mark = (lease.ballot == b && lease.node == n && s > lease.mark -> s : lease.mark);
	for (i : B.chosen + 1 .. s) {
		B.accepted[i] = B.accepted[i] | (i == s || !RULE(stream_position) -> NODE(n) : 0)
	}
	skip
}

active [BALLOTS * NODES * SLOTS] proctype stream()
{
	do
	/* An entry replaces that of a lower ballot.  px_acceptor_accept() */
	:: d_step {
		SENT && ADMITS && IN_ORDER && A.log[s].ballot != b && !A.log[s].fetched ->
		promise();
		REACH(s > 1 && !A.log[s - 1].value, gap);
		REACH(A.log[s].value && A.log[s].value != B.slot[s].value, entry_overwritten);
		SET(A.log[s], B.slot[s].value, b, false);
		acknowledge();
		check_durable(s)
	}
	/* A slot that is known to be chosen is acknowledged, but not stored. */
	:: d_step {
		SENT && ADMITS && IN_ORDER && s > B.chosen && !IN(n, B.accepted[s]) &&
		(A.log[s].fetched || KNOWS(n, s)) ->
		promise();
		REACH(A.log[s].value != B.slot[s].value, other_value_not_stored);
		acknowledge()
	}
	/* Node n applies slot s, if that is news.  No ballot is involved, so b == 1 stands for all. */
	:: d_step {
		b == 1 && A.log[s].value != history[s] && LEARNS(n, s) && KNOWS(n, s - 1) ->
		SAY("node %d learns that value %d is chosen for slot %d\n", n, A.log[s].value, s);
		REACH(!history[s], follower_learns_first);
		decide(s, A.log[s].value)
	}
#ifdef FETCH
	/*
	 * Node n fetches slot s from another node.  The entry keeps its ballot, which is
	 * stored here only if it can matter.  px_acceptor_fetched()
	 */
#define FETCH_FROM(m) \
	d_step { \
		b == 1 && !A.log[s].fetched && KNOWS(m, s) && KNOWS(n, s - 1) -> \
		SAY("node %d fetches slot %d from node %d\n", n, s, m); \
		j = (RULE(fetch_replaces) || !A.log[s].value -> m : n); \
		SET(A.log[s], LOG(j, s).value, (RULE(fetched_first) -> 0 : LOG(j, s).ballot), true); \
		check_durable(s) \
	}
	:: FETCH_FROM((n + 1) % NODES)
	:: FETCH_FROM((n + 2) % NODES)
#endif
	od
}

/* ---- reads on node n, with the leader of ballot b (§ 9) ---- */

#define SERVES	(B.ready || !RULE(own_noop) && B.role == PROPOSING)

/* The chosen watermark, or the last slot that can be learned early.  px_read_index() */
#define INDEX	(B.early && RULE(index_early) -> B.early : B.chosen)

/*
 * Reads change nothing, so one is enough, and it begins at the worst moment: just
 * before the leader takes the index.  If that index is high enough, the read cannot
 * be stale, and the search need not follow it.
 */
#ifdef ALL_READS
#define BEGINS	(request.step == IDLE && SERVES)
#else
#define BEGINS	(request.step == IDLE && SERVES && INDEX < LAST_WRITE)
#endif
#define MINE		(request.ballot == b && request.node == n)

inline take_index(how)
{
	request.step = how;
	request.node = n;
	request.ballot = b;
	request.index = INDEX;
	request.must_see = LAST_WRITE;
	SAY("node %d begins a read, and ballot %d takes the index %d\n", n, b, request.index)
}

#ifdef READS
active [BALLOTS * NODES] proctype read_index()
{
	do
	/* px_read_register() */
	:: d_step {
		BEGINS ->
		take_index(CONFIRMING);
		REACH(request.index < LAST_WRITE, stale_index);

		/* Only without a rule: earlier acknowledgments count. */
		for (i : 0 .. NODES - 1) {
			request.confirmed = request.confirmed |
				(!RULE(confirm_later) && LOG(i, B.chosen).ballot == b -> NODE(i) : 0)
		}
		skip
	}
	/* Node n acknowledges an Accept that was sent after that. */
	:: d_step {
		request.step == CONFIRMING && request.ballot == b && ADMITS && !IN(n, request.confirmed) ->
		promise();
		SAY("node %d confirms ballot %d\n", n, b);
		request.confirmed = request.confirmed | NODE(n)
	}
	/* A follower that asks counts without an acknowledgment.  px_read_confirm() */
	:: d_step {
		request.step == CONFIRMING && MINE && ACTIVE &&
		MAJORITY(request.confirmed | (n == B.node -> 0 : NODE(n)), B.voters) ->
		request.step = IN_STREAM;
		request.confirmed = 0
	}
	/* Its acceptor takes the answer only in the promised ballot.  take_read_answer() */
	:: d_step {
		request.step == IN_STREAM && MINE && (n == B.node || ADMITS || !RULE(answer_in_stream)) ->
		REACH(n == B.node, read_on_leader);
		REACH(n != B.node, read_on_follower);
		return_read()
	}
	/* An immediate answer: of up to three voters, any two are a majority.  px_read_at_once() */
	:: d_step {
		BEGINS && B.role != LEAVING && n != B.node && IN(n, B.voters) &&
		(acceptor[B.node].promised == b || !RULE(leader_promised)) ->
		take_index(IMMEDIATE)
	}
	/* px_read_replied() */
	:: d_step {
		request.step == IMMEDIATE && MINE && (A.promised <= b || !RULE(asker_promised)) ->
		REACH(true, immediate_answer);
		return_read()
	}
	od
}
#endif

#ifdef LEASES
#define NAMED	(lease.ballot == b)
#define HOLDER	(NAMED && lease.node == n)

/* On the leader's own node, the published index is enough.  px_read_leased() */
#define LEASED_INDEX	(B.node == n && B.ready && INDEX < lease.mark -> INDEX : lease.mark)

/* The leader grants nothing while a configuration is on its way. */
#define GRANTS	(B.ready && B.role == PROPOSING)

active [BALLOTS * NODES] proctype read_lease()
{
	do
	/* Naming it as early as its configuration allows prevents nothing.  px_lease_name() */
	:: d_step {
		b == 1 && !lease.ballot && GRANTS && IN(n, B.voters) &&
		(B.proposed == 0 || B.slot[B.proposed].value & CONFIG) ->
		SAY("ballot %d names node %d\n", b, n);
		lease.ballot = b;
		lease.node = n
	}
	/* remember_holders() */
	:: d_step {
		NAMED && !lease.granted && ADMITS && !IN(n, lease.remembered) ->
		promise();
		SAY("node %d remembers the holder\n", n);
		lease.remembered = lease.remembered | NODE(n)
	}
	/* px_lease_fill() */
	:: d_step {
		HOLDER && !lease.granted && GRANTS &&
		(MAJORITY(lease.remembered, B.voters) || !RULE(majority_confirms)) ->
		SAY("ballot %d grants the lease\n", b);
		lease.granted = true;
		lease.grant_mark = B.proposed
	}
	/* hold_read_lease() */
	:: d_step {
		HOLDER && lease.granted && !lease.held && ADMITS ->
		promise();
		SAY("node %d takes the lease\n", n);
		lease.held = true;
		lease.mark = (RULE(grant_marks) && lease.grant_mark > lease.mark -> lease.grant_mark : lease.mark)
	}
	/* A read changes nothing. */
	:: d_step {
		HOLDER && lease.held ->
		REACH(n != B.node, read_under_lease);
		REACH(proposer[BALLOTS].former, successor_held_up);
		top = LAST_WRITE;
		best = LEASED_INDEX;
		SAY("the read returns the state at slot %d, and must see slot %d\n", best, top);
		no_stale_read = (best >= top);
		assert(no_stale_read)
	}
	od
}
#endif
