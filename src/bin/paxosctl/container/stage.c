/*
 * stage.c
 *	  How far "run" has come with a volume.
 *
 * Until the last stage, the server is closed (drain/admission.c).  The transactions of
 * local superusers are read-only by default, so that none leaves rows in a database that is going to be replaced.
 * The stage and these settings change atomically, because they are in one file.  It is postgresql.auto.conf,
 * which the server reads wherever its other settings are.
 */
#include <string.h>

#include "files.h"
#include "stage.h"
#include "text.h"

#define SETTINGS_FILE "postgresql.auto.conf"
#define CLOSED_SETTING "paxos.closed"
#define READ_ONLY_SETTING "default_transaction_read_only"

const char *
stage_name(Stage stage)
{
	static const char *const names[] = {"new", "existing", "forming", "joining", ""};

	return names[stage];
}

/* In the form in which ALTER SYSTEM would write it again. */
static const char *
stage_line(Stage stage)
{
	return format(STAGE_SETTING " = '%s'\n", stage_name(stage));
}

Stage
read_stage(void)
{
	const char *text = read_file(SETTINGS_FILE);

	for (Stage stage = STAGE_NEW; text != NULL && stage < STAGE_OPEN; stage++)
	{
		if (strstr(text, format("\n%s", stage_line(stage))) != NULL)
			return stage;
	}
	return STAGE_OPEN;
}

void
write_stage(Stage stage)
{
	char *rest = read_file(SETTINGS_FILE);
	Buffer text = {0};

	for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		if (line[0] != '\0' && !starts_with(line, STAGE_SETTING " ") &&
			!starts_with(line, CLOSED_SETTING " ") && !starts_with(line, READ_ONLY_SETTING " "))
			append(&text, "%s\n", line);
	}
	if (stage != STAGE_OPEN)
		append(&text, CLOSED_SETTING " = 'on'\n" READ_ONLY_SETTING " = 'on'\n%s",
			   stage_line(stage));
	write_file(SETTINGS_FILE, contents(&text));
}
