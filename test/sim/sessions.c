/*
 * sessions.c
 *	  Sessions and a lock in a world of its own: the decisions of px_keeper.h against clocks that
 *	  run at different speeds, pauses, cuts, restarts, learners that hang or are busy, keepers that are
 *	  busy, and hours without a majority.
 *
 * What the rest of the simulator proves is taken for granted here: there is one log, every node
 * applies it in order, and a node's commands take effect in the order in which it sent them, once or
 * never.  What is not: when.  A command may be decided long after its sender has gone.
 *
 * At no true moment
 *	- do two clients have a valid promise for the lock;
 *	- is a session ended whose client has a valid promise for it;
 *	- is the lock given on before its delay is over, counted from the end of the session that held it.
 * And what must not merely be safe:
 *	- a session whose client calls all the time, on whichever node answers, is never ended;
 *	- a node whose learner or keeper is merely busy goes on vouching for its sessions;
 *	- when everything is whole again, but for a node that is lost, the sessions of clients that have gone
 *	  end within three times their time to live;
 *	- all of that holds beside sessions with a much longer time to live, whose clients' silence counts, too.
 *
 * usage: sessions [--verbose] [--stop] FIRST [LAST]	the seeds; --stop: until one fails.  Ends with
 * "N passed, N failed".
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_keeper.h"

#define NODES 5
#define CLIENTS 5
#define SESSIONS 256
#define COMMANDS 65536
#define QUEUE 64
#define CALLS 256
#define STEP_US 5000

typedef enum Kind
{
	BEAT,
	OPEN,
	TAKE,
	END,
	LOCK,
	UNLOCK,
	FREE
} Kind;

typedef struct Command
{
	Kind kind;
	int node; /* that sent it */
	int life; /* of that node */
	int session;
	int32_t kept; /* END: on the condition that it is still so */
	int keeper;   /* END: 0, or this node's beat must still be: */
	int64_t beat;
	int token;      /* UNLOCK: of this place */
	px_usec leaves; /* the node, if it is well */
	bool left;
	px_usec ripe; /* can be decided from then on */
	bool over;    /* decided, or never */
	int at;       /* in the log; -1: nowhere */
	bool effect;
} Command;

/* The replicated state. */
typedef struct Row
{
	bool ended;
	int node; /* 0: there is none */
	int32_t kept;
	px_usec ended_at; /* true time */
} Row;

/* In the queue for the lock.  The first holds it. */
typedef struct Place
{
	int session;
	int token; /* where the log gave it */
} Place;

typedef struct State
{
	int at; /* so much of the log */
	int64_t beat[NODES + 1];
	int n_sessions;
	Row session[SESSIONS];
	int n_queue;
	Place queue[QUEUE];
	bool delays; /* a lock is kept from others when its session was lost */
} State;

typedef enum Phase
{
	IDLE,
	BEATING,
	ENDING
} Phase;

typedef struct Node
{
	bool up;
	px_usec down_until, paused_until, cut_until, hung_until;
	double rate;
	int life;
	State seen;
	/* its keeper, which a restart forgets */
	px_served served;
	px_kept kept[SESSIONS];
	bool keeps[SESSIONS];
	px_pulse pulse[NODES];
	size_t n_pulse;
	px_judged judged[SESSIONS];
	size_t n_judged;
	int lost; /* session that held the lock; -1: none */
	px_usec lost_until;
	int freeing; /* the command; -1: none */
	Phase phase;
	int command, last; /* the commands it waits for */
	px_usec sent, due, interval;
	/* while its learner or keeper is busy (leases/renew_ahead.c) */
	px_usec busy_from, busy_until;
	bool keeper_is_busy; /* and not the learner */
	int ahead;           /* the beat that it looks for in the log; -1: none */
	px_usec ahead_sent;
	bool owed[SESSIONS]; /* it had half of T left when that began */
} Node;

typedef enum Ask
{
	ASK_OPEN,
	ASK_KEEP,
	ASK_LOCK,
	ASK_UNLOCK
} Ask;

typedef struct Client
{
	double rate;
	bool gone;
	px_usec paused_until;
	bool steady; /* has called all the time since this session began */
	int session; /* -1: none */
	px_usec promise;
	bool holds;
	int token;
	bool releasing; /* has said so, and got no answer: it says so again before anything else */
	px_usec release;
	/* the call it is in */
	bool calling;
	int number;
	Ask ask;
	int node;
	px_usec began, give_up, next;
} Client;

/* A call as its server sees it; its client may have given up long ago. */
typedef struct Call
{
	bool used;
	int client, number, node, life, session, token;
	Ask ask;
	px_usec arrives;
	int command; /* -1: none yet */
	px_usec sent;
	bool known; /* that this node keeps the session */
	bool queued;
} Call;

typedef struct World
{
	uint64_t random;
	px_usec now, ttl, delay, no_majority_until;
	bool whole;       /* no more faults */
	bool gets_busy;   /* learners or keepers do, instead of a hang; learners also after a cut */
	px_usec long_ttl; /* of a further session that each node keeps, and nobody ends; 0: none */
	int nodes, n_ids;
	Node node[NODES + 1];
	Client client[CLIENTS];
	Call call[CALLS];
	int n_commands, first; /* all before that are over */
	Command command[COMMANDS];
	int n_log;
	int log[COMMANDS];
	State truth;
	const char *wrong;
} World;

static bool verbose = false;

#define SAY(...)                                      \
	do                                                \
	{                                                 \
		if (verbose)                                  \
		{                                             \
			printf("%9.3f  ", (double) w->now / 1e6); \
			printf(__VA_ARGS__);                      \
			putchar('\n');                            \
		}                                             \
	} while (0)

void
px_assert_failed(const char *fact, const char *file, int line)
{
	fprintf(stderr, "%s:%d: %s\n", file, line, fact);
	abort();
}

static uint64_t
below(World *w, uint64_t n)
{
	return px_random(&w->random) % n;
}

static bool
one_in(World *w, uint64_t n)
{
	return below(w, n) == 0;
}

static px_usec
clock_of(const World *w, double rate)
{
	return (px_usec) ((double) w->now * rate);
}

static px_usec
node_clock(const World *w, int n)
{
	return clock_of(w, w->node[n].rate);
}

static bool
well(const World *w, int n)
{
	return w->node[n].up && w->now >= w->node[n].paused_until;
}

static void
wrong(World *w, const char *what)
{
	if (w->wrong == NULL)
		w->wrong = what;
	SAY("WRONG: %s", what);
}

/* ------------------------------------------------------------------
 * The log
 * ------------------------------------------------------------------
 */

static int
send(World *w, int n, Kind kind, int session)
{
	Command *c = &w->command[w->n_commands];

	if (w->n_commands == COMMANDS)
		abort();
	memset(c, 0, sizeof(*c));
	c->kind = kind;
	c->node = n;
	c->life = w->node[n].life;
	c->session = session;
	c->leaves = w->now + below(w, 20000);
	c->at = -1;
	return w->n_commands++;
}

/* A session's place; with a token only that one. */
static void
out_of_queue(State *s, int session, int token)
{
	int n = 0;

	for (int i = 0; i < s->n_queue; i++)
	{
		if (s->queue[i].session != session || (token >= 0 && s->queue[i].token != token))
			s->queue[n++] = s->queue[i];
	}
	s->n_queue = n;
}

/* The same at every node. */
static bool
apply(State *s, const Command *c)
{
	Row *row = &s->session[c->session];
	int here = s->at++;

	switch (c->kind)
	{
		case BEAT:
			s->beat[c->node]++;
			return true;
		case OPEN:
			s->n_sessions = c->session + 1 > s->n_sessions ? c->session + 1 : s->n_sessions;
			row->node = c->node;
			row->kept = 0;
			row->ended = false;
			return true;
		case TAKE:
			if (row->ended)
				return false;
			row->node = c->node;
			row->kept++;
			return true;
		case END:
			if (row->ended || row->kept != c->kept ||
				(c->keeper != 0 && s->beat[c->keeper] != c->beat))
				return false;
			row->ended = true;
			if (!s->delays || s->n_queue == 0 || s->queue[0].session != c->session)
				out_of_queue(s, c->session, -1);
			return true;
		case LOCK:
			if (row->ended || s->n_queue == QUEUE)
				return false;
			for (int i = 0; i < s->n_queue; i++)
			{
				if (s->queue[i].session == c->session)
					return true;
			}
			s->queue[s->n_queue++] = (Place){c->session, here};
			return true;
		case UNLOCK:
			out_of_queue(s, c->session, c->token);
			return true;
		case FREE:
			if (s->n_queue == 0 || s->queue[0].session != c->session)
				return false;
			out_of_queue(s, c->session, -1);
			return true;
	}
	return false;
}

static const char *const kind_name[] = {"beat", "open", "take", "end", "lock", "unlock", "free"};

static void
ended_early(World *w, const Command *c)
{
	for (int i = 0; i < CLIENTS; i++)
	{
		Client *client = &w->client[i];

		if (client->session != c->session)
			continue;
		if (clock_of(w, client->rate) < client->promise)
			wrong(w, "a session is ended whose client has a valid promise");
		if (client->steady && !client->gone)
			wrong(w, "a session is ended whose client calls all the time");
	}
}

static void
decide(World *w)
{
	bool nothing_before[NODES + 1];

	for (int n = 1; n <= w->nodes; n++)
		nothing_before[n] = true;
	while (w->first < w->n_commands && w->command[w->first].over)
		w->first++;
	for (int i = w->first; i < w->n_commands; i++)
	{
		Command *c = &w->command[i];
		Node *node = &w->node[c->node];

		if (c->over)
			continue;
		if (!c->left)
		{
			if (c->life != node->life || !node->up)
				c->over = true; /* it was in memory */
			else if (well(w, c->node) && w->now >= node->cut_until && w->now >= c->leaves)
			{
				c->left = true;
				c->ripe = w->now + below(w, !w->whole && one_in(w, 20) ? w->ttl / 4 : 50000);
			}
		}
		/* nodes find the next leader at different times */
		if (w->long_ttl != 0 && c->left && w->now < w->no_majority_until &&
			c->ripe < w->no_majority_until)
			c->ripe = w->no_majority_until + below(w, w->ttl / 10);
		if (c->left && nothing_before[c->node] && w->now >= c->ripe &&
			w->now >= w->no_majority_until)
		{
			/* a later life of its node has been heard: this one is over (px_origin.h) */
			for (int j = w->n_log - 1; j >= 0 && !c->over; j--)
			{
				if (w->command[w->log[j]].node == c->node)
				{
					c->over = w->command[w->log[j]].life > c->life;
					break;
				}
			}
			if (c->over)
				continue;
			c->over = true;
			c->at = w->n_log;
			w->log[w->n_log++] = i;
			c->effect = apply(&w->truth, c);
			if (c->kind != BEAT)
				SAY("%s of session %d by node %d%s", kind_name[c->kind], c->session, c->node,
					c->effect ? "" : ": no effect");
			if (c->kind == END && c->effect)
			{
				w->truth.session[c->session].ended_at = w->now;
				ended_early(w, c);
			}
			if (c->kind == FREE && c->effect &&
				w->now < w->truth.session[c->session].ended_at + w->delay)
				wrong(w, "a lock is given on before its delay is over");
			continue;
		}
		nothing_before[c->node] = false;
	}
}

static void
learn(World *w, int n)
{
	Node *node = &w->node[n];

	if (w->now < node->cut_until || w->now < node->hung_until || one_in(w, 3))
		return;
	while (node->seen.at < w->n_log)
		(void) apply(&node->seen, &w->command[w->log[node->seen.at]]);
}

/* Its result is here: 1; it has none, and never will: -1; else 0. */
static int
result(const World *w, int n, int command)
{
	const Command *c = &w->command[command];

	if (c->at >= 0)
		return w->node[n].seen.at > c->at ? 1 : 0;
	return c->over ? -1 : 0;
}

/* ------------------------------------------------------------------
 * A node's keeper
 * ------------------------------------------------------------------
 */

/* What the tables of this node say, behind the result of a beat sent at 'sent'. */
static px_usec
look(World *w, int n, px_usec sent)
{
	Node *node = &w->node[n];
	px_usec now = node_clock(w, n);
	px_usec served = px_served_at(&node->served, now);
	px_pulse pulse[NODES];
	px_judged judged[SESSIONS];
	size_t n_pulse = 0, n_judged = 0;
	bool work = false;

	for (int m = 1; m <= w->nodes; m++)
	{
		if (m == n)
			continue;
		pulse[n_pulse] = (px_pulse){.node = (px_node) m, .beat = node->seen.beat[m]};
		for (int s = 0; s < node->seen.n_sessions; s++)
		{
			if (!node->seen.session[s].ended && node->seen.session[s].node == m)
				pulse[n_pulse].shortest_ttl_us = w->ttl;
		}
		n_pulse++;
	}
	for (int s = 0; s < node->seen.n_sessions; s++)
	{
		const Row *row = &node->seen.session[s];

		if (row->node == 0)
			continue;
		if (row->ended || row->node != n)
		{
			/* a command of the session's own may know better */
			if (node->keeps[s] && (row->ended || row->kept > node->kept[s].kept))
				node->keeps[s] = false;
			if (!row->ended)
				judged[n_judged++] = (px_judged){
					.id = s, .node = (px_node) row->node, .kept = row->kept, .ttl_us = w->ttl};
			continue;
		}
		if (!node->keeps[s])
		{
			node->keeps[s] = true;
			node->kept[s] =
				(px_kept){.id = s, .kept = row->kept, .ttl_us = w->ttl, .heard_us = served};
		}
		px_kept_proved(&node->kept[s], row->kept, sent, served);
		px_served_limit(&node->served, served, w->ttl);
		work = true;
	}
	px_pulses_carry(pulse, n_pulse, node->pulse, node->n_pulse, now, served, node->served.most_us);
	px_judged_carry(judged, n_judged, node->judged, node->n_judged, served);
	memcpy(node->pulse, pulse, sizeof(pulse));
	memcpy(node->judged, judged, sizeof(judged));
	node->n_pulse = n_pulse;
	node->n_judged = n_judged;
	for (size_t i = 0; i < n_pulse; i++)
		work = work || px_pulse_suspect(&pulse[i], now);
	return px_beat_interval(work ? w->ttl : w->long_ttl);
}

static void
end_own(World *w, int n)
{
	Node *node = &w->node[n];
	px_usec served = px_served_at(&node->served, node_clock(w, n));

	for (int s = 0; s < SESSIONS; s++)
	{
		if (node->keeps[s] && px_kept_strike(&node->kept[s], served))
		{
			SAY("node %d: session %d is silent: %.3f, heard at %.3f", n, s, (double) served / 1e6,
				(double) node->kept[s].heard_us / 1e6);
			node->last = send(w, n, END, s);
			w->command[node->last].kept = node->kept[s].kept;
		}
	}
}

/* The ends that are due; the commands follow one another. */
static void
end_sessions(World *w, int n)
{
	Node *node = &w->node[n];
	px_usec served = px_served_at(&node->served, node_clock(w, n));

	end_own(w, n);
	for (size_t i = 0; i < node->n_judged; i++)
	{
		const px_judged *s = &node->judged[i];
		const px_pulse *keeper = NULL;
		unsigned rank = 0;

		for (size_t k = 0; k < node->n_pulse; k++)
		{
			if (node->pulse[k].node == s->node)
				keeper = &node->pulse[k];
			else if (node->pulse[k].node < n)
				rank++;
		}
		if (px_judged_over(s, keeper, rank, served))
		{
			SAY("node %d: node %d is silent, with session %d: %.3f, beat %" PRId64 " at %.3f", n,
				s->node, (int) s->id, (double) served / 1e6, keeper->beat,
				(double) keeper->served_us / 1e6);
			node->last = send(w, n, END, (int) s->id);
			w->command[node->last].kept = s->kept;
			w->command[node->last].keeper = s->node;
			w->command[node->last].beat = keeper->beat;
		}
	}
}

/* Any node counts the delay of a lock, from when it has seen that the session was lost. */
static void
end_delay(World *w, int n)
{
	Node *node = &w->node[n];
	const State *seen = &node->seen;
	int lost = seen->n_queue > 0 && seen->session[seen->queue[0].session].ended
				   ? seen->queue[0].session
				   : -1;

	if (node->freeing >= 0 && result(w, n, node->freeing) != 0)
		node->freeing = -1;
	if (lost != node->lost)
		node->lost_until = px_delay_ends(node_clock(w, n), w->delay);
	node->lost = lost;
	if (lost >= 0 && node->freeing < 0 && node_clock(w, n) >= node->lost_until)
		node->freeing = send(w, n, FREE, lost);
}

/* Does a command that the node has not applied, and that comes before that place in the log, name the session? */
static bool
named_before(const World *w, int n, int session, int place)
{
	for (int at = w->node[n].seen.at; at < place; at++)
	{
		const Command *c = &w->command[w->log[at]];

		if ((c->kind == END || c->kind == TAKE) && c->session == session)
			return true;
	}
	return false;
}

static bool
is_busy(const World *w, int n)
{
	return w->now >= w->node[n].busy_from && w->now < w->node[n].busy_until;
}

static void
renew_ahead(World *w, int n)
{
	Node *node = &w->node[n];
	px_usec now = node_clock(w, n);
	const Command *beat = node->ahead >= 0 ? &w->command[node->ahead] : NULL;

	if (!is_busy(w, n))
	{
		node->ahead = -1;
		return;
	}
	for (int s = 0; s < node->seen.n_sessions; s++)
	{
		const Row *row = &node->seen.session[s];

		if (!node->keeps[s] || row->ended || row->node != n)
			continue;
		if (beat != NULL && beat->at >= 0 && !named_before(w, n, s, beat->at))
			px_kept_proved(&node->kept[s], row->kept, node->ahead_sent,
						   px_served_at(&node->served, now));
		if (node->owed[s] && !node->kept[s].struck && !named_before(w, n, s, w->n_log) &&
			px_kept_left(&node->kept[s], now) < w->ttl / 4)
			wrong(w, "a promise is running out because a worker is busy");
	}
	if (beat == NULL || (beat->over && now >= node->ahead_sent + px_beat_interval(w->ttl)))
	{
		if (beat != NULL && result(w, n, node->ahead) > 0)
		{
			px_served_beat(&node->served, now, px_beat_interval(w->ttl));
			end_own(w, n);
		}
		node->ahead_sent = now;
		node->ahead = send(w, n, BEAT, 0);
	}
}

static void
keeper(World *w, int n)
{
	Node *node = &w->node[n];
	px_usec now = node_clock(w, n);

	if (node->keeper_is_busy && is_busy(w, n))
		return;
	if (w->delay > 0)
		end_delay(w, n);
	switch (node->phase)
	{
		case IDLE:
			if (now < node->due && !one_in(w, 8))
				return;
			node->interval = look(w, n, 0);
			if (node->interval == 0)
				return;
			node->due = px_min64(
				node->sent + node->interval,
				px_max64(px_served_due(&node->served), node->sent + px_beat_interval(w->ttl)));
			if (now < node->due)
				return;
			node->sent = now;
			node->due = now + node->interval;
			node->command = send(w, n, BEAT, 0);
			node->phase = BEATING;
			return;
		case BEATING:
			switch (result(w, n, node->command))
			{
				case 0:
					return;
				case 1:
					px_served_beat(&node->served, now, node->interval);
					(void) look(w, n, node->sent);
					node->last = -1;
					end_sessions(w, n);
					break;
				default:
					node->last = -1;
			}
			node->phase = node->last >= 0 ? ENDING : IDLE;
			return;
		case ENDING:
			if (result(w, n, node->last) != 0)
				node->phase = IDLE;
			return;
	}
}

/* ------------------------------------------------------------------
 * Calls, at the server
 * ------------------------------------------------------------------
 */

static void
answer(World *w, Call *call, bool alive, bool granted, px_usec left)
{
	Client *c = &w->client[call->client];

	call->used = false;
	if (!c->calling || c->number != call->number || c->gone)
		return;
	c->calling = false;
	if (!alive)
	{
		if (call->ask != ASK_OPEN && c->session == call->session)
		{
			c->session = -1;
			c->holds = c->releasing = false;
		}
		return;
	}
	if (call->ask == ASK_OPEN)
	{
		c->session = call->session;
		c->steady = w->now >= c->paused_until;
		c->holds = c->releasing = false;
		c->promise = 0;
	}
	if (call->ask == ASK_UNLOCK)
	{
		c->releasing = false;
		return;
	}
	if (granted)
	{
		c->holds = true;
		c->token = w->node[call->node].seen.queue[0].token;
		c->release = w->now + below(w, 4 * w->ttl);
	}
	c->promise = px_max64(c->promise, left > 0 ? c->began + left : 0);
	/* little is left: this node is cut off, perhaps */
	if (left < w->ttl / 2)
		c->node = c->node % w->nodes + 1;
	c->next = clock_of(w, c->rate) + (left < w->ttl / 2 ? 0 : w->ttl / 3);
}

static bool
serve_keep(World *w, Call *call, px_usec *left)
{
	Node *node = &w->node[call->node];
	px_usec now = node_clock(w, call->node);
	px_usec served = px_served_at(&node->served, now);
	px_kept *s = &node->kept[call->session];

	if (call->command >= 0)
	{
		int r = result(w, call->node, call->command);

		if (r == 0)
			return false;
		if (r < 0 || !w->command[call->command].effect)
		{
			answer(w, call, r < 0, false, 0);
			return false;
		}
		if (!node->keeps[call->session])
			*s = (px_kept){.id = call->session, .kept = -1, .ttl_us = w->ttl, .heard_us = served};
		node->keeps[call->session] = true;
		/* what it says of the row is true as of its place in the log, not of now */
		px_kept_proved(s,
					   node->seen.session[call->session].node == call->node
						   ? node->seen.session[call->session].kept
						   : s->kept,
					   call->sent, served);
		px_served_limit(&node->served, served, w->ttl);
		call->command = -1;
	}
	if (node->keeps[call->session] && !s->struck)
	{
		*left = px_kept_heard(s, now, served);
		return true;
	}
	call->sent = now;
	call->command = send(w, call->node, TAKE, call->session);
	return false;
}

static void
serve(World *w, Call *call)
{
	Node *node = &w->node[call->node];
	px_usec left = 0;

	if (node->life != call->life || !node->up)
	{
		call->used = false; /* its connection is closed: the client gives up by itself */
		return;
	}
	if (!well(w, call->node) || w->now < call->arrives)
		return;
	/* a server looks now and then whether the client is still there: waiting is a sign of its life */
	if (w->now > call->arrives + 1000000 && one_in(w, 20) &&
		(w->client[call->client].gone || w->client[call->client].number != call->number))
	{
		call->used = false;
		return;
	}
	if (call->ask == ASK_OPEN && call->session < 0)
	{
		if (w->n_ids == SESSIONS)
			return;
		call->session = w->n_ids++;
		call->sent = node_clock(w, call->node);
		call->command = send(w, call->node, OPEN, call->session);
		return;
	}
	if (call->ask == ASK_UNLOCK)
	{
		if (call->command < 0)
		{
			call->command = send(w, call->node, UNLOCK, call->session);
			w->command[call->command].token = call->token;
		}
		else if (result(w, call->node, call->command) != 0)
			answer(w, call, true, false, 0);
		return;
	}
	if (call->ask == ASK_LOCK && call->queued)
	{
		const State *seen = &node->seen;
		px_kept *s = &node->kept[call->session];

		if (result(w, call->node, call->command) == 0)
			return;
		/* the first in the queue holds it; nobody knows that before this node does */
		left = node->keeps[call->session] && !s->struck
				   ? px_kept_heard(s, node_clock(w, call->node),
								   px_served_at(&node->served, node_clock(w, call->node)))
				   : 0;
		if (seen->session[call->session].ended)
			answer(w, call, false, false, 0);
		else if (seen->n_queue > 0 && seen->queue[0].session == call->session && left > 0)
			answer(w, call, true, true, left);
		return;
	}
	if (!serve_keep(w, call, &left))
		return;
	if (call->ask == ASK_LOCK)
	{
		call->command = send(w, call->node, LOCK, call->session);
		call->queued = true;
		return;
	}
	answer(w, call, true, false, left);
}

/* ------------------------------------------------------------------
 * Clients
 * ------------------------------------------------------------------
 */

static void
ask(World *w, int c, Ask what)
{
	Client *client = &w->client[c];
	px_usec now = clock_of(w, client->rate);

	client->calling = true;
	client->number++;
	client->ask = what;
	client->began = now;
	/* a waiter for the lock calls again, for that is its sign of life */
	client->give_up = now + w->ttl / 10;
	for (int i = 0; i < CALLS; i++)
	{
		Call *call = &w->call[i];

		if (call->used)
			continue;
		*call = (Call){.used = true,
					   .client = c,
					   .number = client->number,
					   .node = client->node,
					   .life = w->node[client->node].life,
					   .session = what == ASK_OPEN ? -1 : client->session,
					   .token = client->token,
					   .ask = what,
					   .arrives = w->now + below(w, 10000),
					   .command = -1};
		return;
	}
}

static void
client(World *w, int i)
{
	Client *c = &w->client[i];
	px_usec now = clock_of(w, c->rate);

	if (c->gone || w->now < c->paused_until)
		return;
	if (c->calling)
	{
		if (now < c->give_up)
			return;
		c->calling = false;
		if (c->ask != ASK_LOCK || one_in(w, 4))
			c->node = c->node % w->nodes + 1;
		c->next = now;
	}
	if (c->session < 0)
		ask(w, i, ASK_OPEN);
	else if (now >= c->next)
		ask(w, i, ASK_KEEP);
	else if (c->releasing || (c->holds && w->now >= c->release))
	{
		c->holds = false;
		c->releasing = true;
		ask(w, i, ASK_UNLOCK);
	}
	else if (!c->holds && one_in(w, 20))
		ask(w, i, ASK_LOCK);
}

static void
look_at_promises(World *w)
{
	int holders = 0;

	for (int i = 0; i < CLIENTS; i++)
	{
		const Client *c = &w->client[i];

		holders += c->holds && c->session >= 0 && clock_of(w, c->rate) < c->promise;
	}
	if (holders > 1)
		wrong(w, "two clients have a valid promise for the lock");
}

/* ------------------------------------------------------------------
 * Faults, and the run
 * ------------------------------------------------------------------
 */

static void
restart(World *w, int n)
{
	Node *node = &w->node[n];
	Node old = *node;

	memset(node, 0, sizeof(*node));
	node->up = true;
	node->rate = old.rate;
	node->life = old.life + 1;
	node->seen = old.seen;
	node->cut_until = old.cut_until;
	node->lost = node->freeing = node->ahead = -1;
	SAY("node %d is back", n);
}

static void
make_busy(World *w, int n, bool keeper, px_usec from, px_usec until)
{
	Node *node = &w->node[n];

	node->busy_from = from;
	node->busy_until = until;
	node->hung_until = keeper ? 0 : until;
	node->keeper_is_busy = keeper;
	for (int s = 0; s < SESSIONS; s++)
		node->owed[s] = from == w->now && node->keeps[s] &&
						px_kept_left(&node->kept[s], node_clock(w, n)) > w->ttl / 2;
	SAY("the %s of node %d is busy from %.3f on", keeper ? "keeper" : "learner", n,
		(double) from / 1e6);
}

/* One node at a time is in trouble, so that a client always finds another; or nobody decides. */
static void
trouble(World *w)
{
	int n = 1 + (int) below(w, (uint64_t) w->nodes);
	px_usec until = w->now + below(w, 3 * w->ttl);
	Client *c = &w->client[below(w, CLIENTS)];

	for (int m = 1; m <= w->nodes; m++)
	{
		const Node *node = &w->node[m];

		if (!node->up || w->now < node->paused_until || w->now < node->cut_until ||
			w->now < node->hung_until || w->now < node->busy_until)
			return;
	}
	if (w->now < w->no_majority_until)
		return;
	switch (below(w, 7))
	{
		case 0:
			w->node[n].paused_until = until;
			SAY("node %d is paused", n);
			break;
		case 1:
			w->node[n].cut_until = until;
			SAY("node %d is cut off", n);
			if (w->gets_busy)
				make_busy(w, n, false, until, until + w->ttl);
			break;
		case 2:
			w->node[n].hung_until = until;
			SAY("the learner of node %d hangs", n);
			if (w->gets_busy)
				make_busy(w, n, one_in(w, 2), w->now, until);
			break;
		case 3:
			w->node[n].up = false;
			w->node[n].down_until = until;
			SAY("node %d is killed", n);
			break;
		case 4:
			w->no_majority_until = w->now + below(w, 20 * w->ttl);
			SAY("no majority");
			break;
		case 5:
			c->paused_until = until;
			c->steady = false;
			SAY("the client of session %d is paused", c->session);
			break;
		case 6:
			if (one_in(w, 3))
				restart(w, n);
			break;
	}
}

static void
step(World *w)
{
	decide(w);
	for (int n = 1; n <= w->nodes; n++)
	{
		if (!w->node[n].up && w->now >= w->node[n].down_until)
			restart(w, n);
		if (!well(w, n))
			continue;
		learn(w, n);
		keeper(w, n);
		renew_ahead(w, n);
	}
	for (int i = 0; i < CALLS; i++)
	{
		if (w->call[i].used)
			serve(w, &w->call[i]);
	}
	for (int i = 0; i < CLIENTS; i++)
		client(w, i);
	look_at_promises(w);
	w->now += STEP_US;
}

/* When the short sessions have gone, the silence of a long one's client must still count. */
static void
check_clocks_run(World *w)
{
	px_usec end = w->now + 3 * w->ttl;
	px_usec before[NODES + 1] = {0};

	for (int n = 1; n <= w->nodes; n++)
		before[n] = px_served_at(&w->node[n].served, node_clock(w, n));
	while (w->now < end && w->wrong == NULL)
		step(w);
	for (int n = 1; n <= w->nodes; n++)
	{
		if (w->node[n].up &&
			px_served_at(&w->node[n].served, node_clock(w, n)) < before[n] + w->ttl)
			wrong(w, "a served clock stands still although there is a majority");
	}
}

static const char *
run(World *w, uint64_t seed)
{
	px_usec end;

	memset(w, 0, sizeof(*w));
	w->random = seed;
	w->now = 1000000;
	w->ttl = 2000000 * (1 + below(w, 3));
	w->nodes = one_in(w, 3) ? 5 : 3;
	w->delay = seed % 2 == 0 ? 0 : w->ttl / 2 * (seed / 2 % 4 + 1);
	w->truth.delays = w->delay > 0;
	w->gets_busy = seed % 3 == 0;
	w->long_ttl = seed % 5 == 0 ? 1000 * w->ttl : 0;
	for (int n = 1; n <= w->nodes; n++)
	{
		w->node[n].up = true;
		w->node[n].life = 1;
		w->node[n].lost = w->node[n].freeing = w->node[n].ahead = -1;
		w->node[n].seen.delays = w->delay > 0;
		w->node[n].rate = 0.92 + (double) below(w, 160) / 1000;
	}
	for (int i = 0; i < CLIENTS; i++)
	{
		w->client[i].session = -1;
		w->client[i].node = 1 + (int) below(w, (uint64_t) w->nodes);
		w->client[i].rate = 0.92 + (double) below(w, 160) / 1000;
	}
	end = w->now + 60 * w->ttl;
	while (w->now < end && w->wrong == NULL)
	{
		if (one_in(w, w->ttl / STEP_US))
			trouble(w);
		step(w);
	}
	/* Everything is whole, and all clients go. */
	for (int n = 1; n <= w->nodes; n++)
		w->node[n].paused_until = w->node[n].cut_until = w->node[n].hung_until =
			w->node[n].busy_until = w->node[n].down_until = 0;
	w->no_majority_until = 0;
	w->whole = true;
	for (int i = w->first; i < w->n_commands && w->long_ttl != 0; i++)
		w->command[i].ripe = px_min64(w->command[i].ripe, w->now);
	/* But one node may be lost for good: others end its sessions. */
	if (one_in(w, 2))
	{
		int lost = 1 + (int) below(w, (uint64_t) w->nodes);

		w->node[lost].up = false;
		w->node[lost].down_until = UINT64_MAX;
		SAY("node %d is lost", lost);
	}
	for (int i = 0; i < CLIENTS; i++)
		w->client[i].gone = true;
	SAY("all clients are gone");
	end = w->now + 3 * w->ttl;
	while (w->now < end && w->wrong == NULL)
		step(w);
	for (int s = 0; s < w->truth.n_sessions; s++)
	{
		if (w->truth.session[s].node != 0 && !w->truth.session[s].ended)
			wrong(w, "a session without a client has not ended");
	}
	end = w->now + 3 * w->delay;
	while (w->now < end && w->wrong == NULL)
		step(w);
	if (w->truth.n_queue > 0)
		wrong(w, "a lock is kept from others for ever");
	if (w->long_ttl != 0)
		check_clocks_run(w);
	return w->wrong;
}

int
main(int argc, char **argv)
{
	World *w = malloc(sizeof(*w));
	uint64_t first, last, sessions = 0;
	int passed = 0, failed = 0, a = 1;
	bool stop = false;

	for (; a < argc && strncmp(argv[a], "--", 2) == 0; a++)
	{
		verbose = verbose || strcmp(argv[a], "--verbose") == 0;
		stop = stop || strcmp(argv[a], "--stop") == 0;
	}
	if (a == argc || w == NULL)
	{
		fprintf(stderr, "usage: sessions [--verbose] [--stop] FIRST [LAST]\n");
		free(w);
		return 2;
	}
	first = strtoull(argv[a], NULL, 10);
	last = a + 1 < argc ? strtoull(argv[a + 1], NULL, 10) : first;
	for (uint64_t seed = first; seed <= last && !(stop && failed > 0); seed++)
	{
		const char *what = run(w, seed);

		sessions += (uint64_t) w->truth.n_sessions;
		if (what == NULL)
			passed++;
		else
		{
			failed++;
			printf("seed %" PRIu64 ": %s at %.3f s\n", seed, what, (double) w->now / 1e6);
		}
	}
	printf("%" PRIu64 " sessions\n", sessions);
	printf("%d passed, %d failed\n", passed, failed);
	free(w);
	return failed != 0;
}
