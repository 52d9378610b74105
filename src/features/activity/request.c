/*
 * request.c
 *	  What a session can have any node do for its current user: list sessions, or signal one.
 *
 * Each request is a query of PostgreSQL's own view or function, so PostgreSQL decides what the role may see and do.  Sessions
 * travel as JSON, whose fields are matched by name, so the nodes' major versions can differ.
 *
 * Nothing here needs a majority, or enters the log.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/backend_status.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#include "acceptor/caller.h"
#include "activity/request.h"
#include "activity/requester.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/shmem.h"
#include "net/connection.h"

PG_FUNCTION_INFO_V1(paxos_sql_act_for);

/* It has no attributes, memberships or sessions, and cannot be given any. */
#define ROLE_WITHOUT_PRIVILEGES ROLE_PG_DATABASE_OWNER

static const char *const queries[] = {
	[PAXOS_REQUEST_SESSIONS] =
		"SELECT json_agg(s) FROM (SELECT a.*, w.waits_for FROM pg_stat_activity a"
		" LEFT JOIN paxos.session_waits() w USING (pid) WHERE pid <> $1) s",
	[PAXOS_REQUEST_CANCEL] = "SELECT pg_cancel_backend($1)",
	[PAXOS_REQUEST_TERMINATE] = "SELECT pg_terminate_backend($1)",
};

/* The arguments of paxos.act_for(). */
enum
{
	ARGUMENT_CLUSTER,
	ARGUMENT_VERSION,
	ARGUMENT_SENDER,
	ARGUMENT_RECEIVER,
	ARGUMENT_REQUEST,
	ARGUMENT_PID,
	ARGUMENT_IS_SUPERUSER,
	ARGUMENT_ROLE_NAME, /* empty for a local role */
	ARGUMENT_ROLE_ID,
	ARGUMENT_MEMBERSHIPS,
	ARGUMENT_APPLIED,
	N_ARGUMENTS
};

static const char *const remote_query =
	"SELECT paxos.act_for($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)";

/* PostgreSQL shows the queries of other databases in their encodings.  One such query must not make the whole list unreadable. */
static char *
replace_invalid_bytes(char *text)
{
	int len = (int) strlen(text);
	int at = 0;

	while ((at += pg_encoding_verifymbstr(GetDatabaseEncoding(), text + at, len - at)) < len)
		text[at++] = '?';
	return text;
}

/* 'pid' is the process to signal, or to leave out of the list.  An abort restores the user. */
static char *
execute(PaxosRequest request, int pid, Oid role)
{
	MemoryContext caller = CurrentMemoryContext;
	int nest_level = paxos_secure_search_path();
	Oid type = INT4OID;
	Datum argument = Int32GetDatum(pid);
	char *value;
	Oid user;
	int security;

	/* PostgreSQL keeps its list until the transaction ends, whereas those of other nodes are always new. */
	if (request == PAXOS_REQUEST_SESSIONS)
		pgstat_clear_backend_activity_snapshot();
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(role, security | SECURITY_RESTRICTED_OPERATION);
	SPI_connect();
	if (SPI_execute_with_args(queries[request], 1, &type, &argument, NULL, true, 0) !=
			SPI_OK_SELECT ||
		SPI_processed != 1)
		elog(ERROR, "could not execute \"%s\"", queries[request]);
	value = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
	value = MemoryContextStrdup(caller, value != NULL ? value : "[]");
	SPI_finish();
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
	return replace_invalid_bytes(value);
}

/* paxos.act_for(), which is strict */
Datum
paxos_sql_act_for(PG_FUNCTION_ARGS)
{
	uint32 request = PG_GETARG_UINT32(ARGUMENT_REQUEST);
	char *name = text_to_cstring(PG_GETARG_TEXT_PP(ARGUMENT_ROLE_NAME));
	PaxosRequester requester = {.is_superuser = PG_GETARG_BOOL(ARGUMENT_IS_SUPERUSER),
								.name = name[0] != '\0' ? name : NULL,
								.id = PG_GETARG_INT64(ARGUMENT_ROLE_ID),
								.memberships = PG_GETARG_INT64(ARGUMENT_MEMBERSHIPS),
								.applied = paxos_arg_u64(fcinfo, ARGUMENT_APPLIED, "applied")};
	Oid role;

	(void) paxos_peer_check(fcinfo, NULL);

	/* An address can have passed to another member, where the process id means another session. */
	if (PG_GETARG_INT32(ARGUMENT_RECEIVER) != paxos_shared->node_id)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the server at this address is node %u", paxos_shared->node_id)));
	if (request >= lengthof(queries))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("unrecognized request: %u", request)));
	role = paxos_requester_role(&requester);
	if (request == PAXOS_REQUEST_SESSIONS)
		PG_RETURN_TEXT_P(cstring_to_text(
			execute(request, MyProcPid, OidIsValid(role) ? role : ROLE_WITHOUT_PRIVILEGES)));
	if (!OidIsValid(role))
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(execute(request, PG_GETARG_INT32(ARGUMENT_PID), role)));
}

static PaxosQuestion
question_for(const PaxosMember *member, const PaxosRequester *requester, PaxosRequest request,
			 int pid)
{
	char **params = palloc_array(char *, N_ARGUMENTS);

	(void) paxos_caller_arguments(&params[ARGUMENT_CLUSTER], &params[ARGUMENT_VERSION],
								  &params[ARGUMENT_SENDER]);
	params[ARGUMENT_RECEIVER] = psprintf("%u", member->node);
	params[ARGUMENT_REQUEST] = psprintf("%d", request);
	params[ARGUMENT_PID] = psprintf("%d", pid);
	params[ARGUMENT_IS_SUPERUSER] = requester->is_superuser ? "t" : "f";
	params[ARGUMENT_ROLE_NAME] = pstrdup(requester->name != NULL ? requester->name : "");
	params[ARGUMENT_ROLE_ID] = psprintf(INT64_FORMAT, requester->id);
	params[ARGUMENT_MEMBERSHIPS] = psprintf(INT64_FORMAT, requester->memberships);
	params[ARGUMENT_APPLIED] = psprintf(UINT64_FORMAT, requester->applied);
	return (PaxosQuestion){member, remote_query, N_ARGUMENTS, (const char *const *) params};
}

PaxosQuestion *
paxos_request(const List *members, PaxosRequest request, int pid)
{
	PaxosRequester requester = paxos_requester_describe();
	int n = list_length(members);
	PaxosQuestion *questions = palloc0(sizeof(PaxosQuestion) * n);

	for (int i = 0; i < n; i++)
	{
		const PaxosMember *member = list_nth(members, i);

		if (member->node != paxos_shared->node_id)
			questions[i] = question_for(member, &requester, request, pid);
		else
		{
			questions[i].values = palloc(sizeof(char *));
			questions[i].values[0] = execute(request, pid, GetUserId());
		}
	}

	/* A superuser takes a slot that is reserved for nodes, and so reaches a server that is full of clients. */
	paxos_ask_members(questions, n,
					  requester.is_superuser ? PAXOS_NODE_APPLICATION "activity"
											 : PAXOS_STATEMENT_APPLICATION "activity");
	return questions;
}
