/*
 * member_conninfos.c
 *	  paxos.member_conninfos(): how a client such as paxosctl can reach the other members.
 *
 * No state.
 */
#include "postgres.h"

#include "funcapi.h"
#include "utils/builtins.h"

#include "acceptor/configuration.h"
#include "net/node_ids.h"

PG_FUNCTION_INFO_V1(paxos_member_conninfos);

/* paxos.member_conninfos(OUT node_id int, OUT conninfo text) RETURNS SETOF record */
Datum
paxos_member_conninfos(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	ListCell *cell;

	InitMaterializedSRF(fcinfo, 0);
	foreach (cell, paxos_node_members())
	{
		const PaxosMember *member = lfirst(cell);
		Datum values[] = {Int32GetDatum(paxos_shown_id(member->node)),
						  CStringGetTextDatum(member->conninfo)};
		bool nulls[] = {false, false};

		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}
