/*
 * error.c
 *	  Which errors are an answer of the cluster, and which are troubles of one node.
 *
 * A command fails equally on all nodes if its error comes from what all have: its own values, the
 * rows, the definitions.  Anything else (no memory, a full disk) is this node's own, and the slot is
 * tried again.
 *
 * State: whether the error at hand was raised as a decided one (paxos_err_decided()).
 */
#include "postgres.h"

#include "base/error.h"

bool paxos_among_neighbors = false;

/* ---- the command at hand ---- */

/* What decides whether its error is its result. */
static bool decided = false;  /* paxos_err_decided() since it began */
static bool is_local = false; /* paxos_err_local() since then */

int
paxos_err_decided(void)
{
	decided = true;
	return 0;
}

void
paxos_err_local(void)
{
	is_local = true;
}

void
paxos_err_forget(void)
{
	is_local = false;
	paxos_among_neighbors = false;
	decided = false;
}

bool
paxos_err_was_decided(void)
{
	return decided && !is_local;
}

/*
 * ---- one command ----
 */

/*
 * Some built-in functions report a bad argument with elog(), that is as an internal error.  The
 * source file tells these apart from internal errors of the node, such as a damaged index: the
 * files below implement data types, and work on nothing but their arguments.
 */
bool
paxos_error_of_data_type(const ErrorData *edata)
{
	static const char *const prefixes[] = {
		"acl.c",      "array",       "ascii.c",      "cash.c",     "date",
		"encode.c",   "float.c",     "formatting.c", "geo_",       "int.c",
		"int8.c",     "json",        "like",         "mac",        "multirangetypes",
		"network",    "numeric.c",   "oracle_",      "rangetypes", "regexp.c",
		"rowtypes.c", "timestamp.c", "tsquery",      "tsrank.c",   "tsvector",
		"varbit.c",   "varchar.c",   "varlena.c",    "xml.c"};

	if (edata->filename == NULL || edata->message_id == NULL ||
		strstr(edata->message_id, "cache lookup failed") != NULL)
		return false;

	/* Since PostgreSQL 18, lower() and its like share a file with the code that loads locales. */
	if (edata->funcname != NULL && strstr(edata->funcname, "_libc_mb") != NULL)
		return true;
	for (int i = 0; i < lengthof(prefixes); i++)
	{
		if (strncmp(edata->filename, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	}
	return false;
}

/*
 * Errors outside of the classes below that built-in functions raise of values: no
 * tsquery; elements of an array that cannot be ordered, or are searched for in two
 * dimensions.  What a keyed operation or the rows under a new index evaluate is
 * built in, on every node (ddl/origin/table.c sees to it, and base/version.c where members
 * run two major versions), so this is no opinion of this node.  Taken for one, a
 * single row would stop every learner for ever.  But a server built without libxml
 * says 0A000 of its own.
 */
bool
paxos_error_of_values(const ErrorData *edata)
{
	switch (edata->sqlerrcode)
	{
		case ERRCODE_SYNTAX_ERROR:
		case ERRCODE_UNDEFINED_FUNCTION:
		case ERRCODE_DATATYPE_MISMATCH:
		case ERRCODE_INDETERMINATE_COLLATION:
			return true;
		case ERRCODE_INTERNAL_ERROR:
			return paxos_error_of_data_type(edata);
		case ERRCODE_UNDEFINED_OBJECT: /* an encoding or a JSON path variable, but not a role */
			return paxos_error_of_data_type(edata) && strcmp(edata->filename, "acl.c") != 0;
		case ERRCODE_FEATURE_NOT_SUPPORTED:
			return edata->message_id == NULL ||
				   strcmp(edata->message_id, "unsupported XML feature") != 0;
		default:
			return paxos_error_of_xpath(edata);
	}
}

bool
paxos_error_of_xpath(const ErrorData *edata)
{
	/* invalid_argument_for_xquery, which older headers lack */
	return edata->sqlerrcode == MAKE_SQLSTATE('1', '0', '6', '0', '8');
}

/*
 * An invalid allocation is either a result of more than 1 GB or the length of a damaged value.  A locale or
 * time zone that this node lacks is reported as an invalid parameter.
 */
bool
paxos_error_is_ambiguous(const ErrorData *edata)
{
	if (is_local)
		return true;
	if (paxos_among_neighbors &&
		ERRCODE_TO_CATEGORY(edata->sqlerrcode) != ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION)
		return true;
	if (edata->sqlerrcode == ERRCODE_INTERNAL_ERROR && edata->message_id != NULL)
		return strstr(edata->message_id, "invalid memory alloc request size") != NULL;
	if (edata->sqlerrcode == ERRCODE_INVALID_PARAMETER_VALUE && edata->filename != NULL)
		return strcmp(edata->filename, "guc.c") == 0 ||
			   strncmp(edata->filename, "pg_locale", strlen("pg_locale")) == 0;
	return paxos_error_of_regex_limit(edata);
}

/* It has the SQLSTATE of a malformed pattern.  The engine's own part of the message is never translated. */
bool
paxos_error_of_regex_limit(const ErrorData *edata)
{
	return edata->sqlerrcode == ERRCODE_INVALID_REGULAR_EXPRESSION && edata->message != NULL &&
		   (strstr(edata->message, "regular expression is too complex") != NULL ||
			strstr(edata->message, "out of memory") != NULL);
}

/*
 * Two met in a unique index of the catalogs: somebody here is making a thing of the name
 * that DDL needs, or PostgreSQL leaves a check to that index.  Only the vote on a failed
 * command can tell whether all nodes meet it (learner/failure.c).
 */
bool
paxos_error_of_catalogs(const ErrorData *edata)
{
	return edata->sqlerrcode == ERRCODE_UNIQUE_VIOLATION && edata->schema_name != NULL &&
		   strcmp(edata->schema_name, "pg_catalog") == 0;
}

bool
paxos_error_is_own(const ErrorData *edata)
{
	return edata->domain != NULL && strcmp(edata->domain, PAXOS_ERROR_DOMAIN) == 0;
}

/* Their messages have their own domains, such as "plpgsql-15". */
bool
paxos_error_of_language(const ErrorData *edata)
{
	return edata->domain != NULL && strncmp(edata->domain, "pl", strlen("pl")) == 0;
}

bool
paxos_error_of_lock_table(const ErrorData *edata)
{
	return edata->sqlerrcode == ERRCODE_OUT_OF_MEMORY && edata->filename != NULL &&
		   strcmp(edata->filename, "lock.c") == 0;
}
