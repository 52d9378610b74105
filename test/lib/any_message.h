/*
 * any_message.h
 *	  Room for any message between nodes that the core knows (px_message.h): what the simulator's
 *	  network and the one of the unit tests (test/unit/cluster.h) carry.
 */
#ifndef ANY_MESSAGE_H
#define ANY_MESSAGE_H

#include "px_proposer.h"

typedef union any_message
{
	px_prevote prevote;
	px_prepare prepare;
	px_accept accept;
	px_vote vote;
	px_handover handover;
	px_forward forward;
	px_prevote_reply prevote_reply;
	px_promise promise;
	px_accepted accepted;
	px_forward_reply forward_reply;
} any_message;

#endif /* ANY_MESSAGE_H */
