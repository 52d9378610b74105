/*
 * failing.c
 *	  A module that makes the learner fail, for the tests of commands that cannot be applied.
 *
 * While the data directory has a file "failing" with an SQLSTATE in it, the learner gets that
 * error whenever it prepares an expression that calls md5().  Sessions are not affected.
 *
 * The file can have one of these words instead, which act on parallel apply workers, too:
 *
 *	sleep	it waits until the file changes, or it is canceled
 *	catch	the same, but it ignores cancels
 *	stall	the same, but it ignores all interrupts
 *	fatal	it exits
 *	crash	it crashes the server
 */
#include "postgres.h"

#include <signal.h>

#include "catalog/objectaccess.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/fd.h"
#include "utils/fmgroids.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT void _PG_init(void);

static object_access_hook_type next_hook = NULL;

#define CODE_LENGTH 5

static bool
read_code(char *code)
{
	FILE *file = AllocateFile("failing", "r");
	size_t len;

	if (file == NULL)
		return false;
	len = fread(code, 1, CODE_LENGTH, file);
	FreeFile(file);
	return len == CODE_LENGTH;
}

static void
obey(const char *word)
{
	if (strcmp(word, "fatal") == 0)
		ereport(FATAL, (errmsg("injected exit")));
	if (strcmp(word, "crash") == 0)
		(void) raise(SIGKILL);
	pg_usleep(10000);
	if (strcmp(word, "sleep") == 0 || (strcmp(word, "catch") == 0 && ProcDiePending))
		CHECK_FOR_INTERRUPTS();
}

static void
fail(ObjectAccessType access, Oid class, Oid object, int column, void *arg)
{
	char code[CODE_LENGTH + 1] = {0};
	bool is_learner;

	if (next_hook != NULL)
		next_hook(access, class, object, column, arg);
	if (access != OAT_FUNCTION_EXECUTE || object != F_MD5_TEXT || MyBgworkerEntry == NULL)
		return;
	is_learner = strstr(MyBgworkerEntry->bgw_name, "paxos learner") != NULL;
	if (!is_learner && strcmp(MyBgworkerEntry->bgw_type, "paxos parallel apply") != 0)
		return;
	while (read_code(code))
	{
		if (code[0] >= 'a')
			obey(code);
		else if (is_learner)
			ereport(ERROR, (errcode(MAKE_SQLSTATE(code[0], code[1], code[2], code[3], code[4])),
							errmsg("injected failure")));
		else
			return;
	}
}

void
_PG_init(void)
{
	next_hook = object_access_hook;
	object_access_hook = fail;
}
