/*
 * options.c
 *	  The command line: the tables of commands and options, their parser, and --help.
 */
#include <ctype.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "commands.h"
#include "options.h"
#include "report.h"
#include "server.h"
#include "token.h"

#define MINUTE 60L
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

/* Options without a letter get codes from here on. */
#define FIRST_LONG_OPTION 256

Options options = {
	.drain_timeout = 30, .expires = HOUR, .timeout = 5 * MINUTE, .valid_for = 1825 * DAY};

typedef struct Command
{
	const char *name;
	CommandFunction function;
	const char *argument; /* in brackets if it is optional; NULL if there is none */
	const char *summary;
	const char *examples;
} Command;

static const Command commands[] = {
	{"init", command_init, NULL, "make this server a cluster of one node",
	 "  paxosctl init --dbname app --address db1.example.org --replicate-server --restart\n"
	 "  paxosctl init -D /srv/pgdata --dbname app --replicate-database --dry-run\n"},
	{"invite", command_invite, NULL, "print a token with which one server can join",
	 "  paxosctl invite --expires 10min\n"
	 "  paxosctl invite | ssh db2.example.org sudo paxosctl join --restart\n"},
	{"join", command_join, "[TOKEN]", "add this server to a cluster",
	 "  paxosctl join --address db2.example.org --restart     # asks for the token\n"
	 "  paxosctl join --token-file /run/secrets/token --restart\n"},
	{"replicate", command_replicate, "DATABASE", "replicate a database that only this server has",
	 "  paxosctl replicate wiki       # after \"paxosctl init --replicate-server\"\n"},
	{"status", command_status, NULL, "show all members of the cluster",
	 "  paxosctl status --watch\n"
	 "  paxosctl status --json\n"},
	{"doctor", command_doctor, NULL, "list the problems of all members, and their fixes",
	 "  paxosctl doctor\n"},
	{"config", command_config, "[ACTION...]", "set, reset or show a setting on all members",
	 "  paxosctl config set work_mem 64MB\n"
	 "  paxosctl config set search_path '\"$user\", app'     # as in postgresql.conf\n"
	 "  paxosctl config set pg_hba --value-file rules.conf  # the clients' lines of pg_hba.conf\n"
	 "  paxosctl config reset work_mem\n"
	 "  paxosctl config show          # all that were set, or the one that you name\n"},
	{"activity", command_activity, NULL, "show the sessions of all members, and who blocks whom",
	 "  paxosctl activity\n"
	 "  psql -c \"SELECT paxos_terminate_backend('db2', 20738)\"     # ends one of them\n"},
	{"restart", command_restart, NULL, "drain this server, restart it, and wait until it is back",
	 "  paxosctl restart\n"
	 "  paxosctl restart --restart-command 'systemctl restart postgresql-15'\n"},
	{"drain", command_drain, NULL, "move clients and roles away from this server",
	 "  paxosctl drain --drain-timeout 2min && reboot\n"},
	{"undrain", command_undrain, NULL, "admit clients again", "  paxosctl undrain\n"},
	{"replace", command_replace, "MEMBER", "print a token for a server that replaces a member",
	 "  paxosctl replace db2          # then run \"paxosctl join\" on the new server\n"},
	{"remove", command_remove, "MEMBER", "remove a member from the cluster",
	 "  paxosctl remove db4\n"},
	{"leave", command_leave, NULL, "take this server out of its cluster, and drop its tables",
	 "  paxosctl leave\n"
	 "  paxosctl leave --force        # a former member of a recovered cluster\n"},
	{"rejoin", command_rejoin, NULL, "add a quarantined or removed server again",
	 "  paxosctl rejoin\n"},
	{"recover", command_recover, NULL, "make a survivor or a restored backup a new cluster",
	 "  paxosctl recover              # shows what would be kept\n"
	 "  paxosctl recover --accept-loss --dbname app --address db4.example.org --restart\n"},
	{"open", command_open, "DIRECTORY", "start a restored backup as an ordinary server",
	 "  paxosctl open /backup/copy && psql -h /backup/copy app\n"},
	{"transfer", command_transfer, "[MEMBER]", "make another member the leader",
	 "  paxosctl transfer db2\n"
	 "  paxosctl transfer             # to the most up-to-date member\n"},
	{"renew", command_renew, NULL, "give this server a new key and certificate",
	 "  paxosctl renew --valid-for 90d\n"},
	{"rekey", command_rekey, NULL, "replace the certificate authority, and the keys of all members",
	 "  paxosctl rekey\n"},
	{"run", command_run, "[-- ARGUMENT...]", "run a container's server, and form or join a cluster",
	 "  PAXOS_PEERS=db1,db2,db3 PAXOS_SECRET_FILE=/run/secrets/cluster paxosctl run\n"
	 "  paxosctl run -- -c max_connections=200      # arguments for postgres\n"},
	{"probe", command_probe, "[CHECK]", "check this server: startup, liveness or readiness",
	 "  paxosctl probe liveness\n"
	 "  paxosctl probe                # readiness: this node can write\n"
	 "  paxosctl probe --http 8008    # for a load balancer\n"},
};

/* One of text, flag, duration and count is set. */
typedef struct Option
{
	const char *name;
	const char *value_name;
	const char *commands; /* those that accept it; NULL means all */
	const char *help;
	const char **text;
	bool *flag;
	long *duration;
	int *count;
	char letter;
} Option;

static bool help;
static bool version;

static const Option option_table[] = {
	{"address", "HOST[:PORT]", "init join recover", "where the other members reach this server",
	 .text = &options.address},
	{"name", "NAME", "init join recover", "the member's name (default: from the address)",
	 .text = &options.name},
	{"listen", "ADDRESSES", "init join recover", "the value for listen_addresses",
	 .text = &options.listen},
	{"restart", NULL, "init join recover", "restart the server if that is necessary",
	 .flag = &options.restart},
	{"restart-command", "COMMAND", "init join recover restart",
	 "restart it with this shell command", .text = &options.restart_command},
	{"replace-tls", NULL, "init join recover", "replace the server's own TLS configuration",
	 .flag = &options.replace_tls},
	{"replicate-database", NULL, "init", "replicate all new tables and other objects",
	 .flag = &options.replicate_database},
	{"replicate-server", NULL, "init", "the same, and replicate all new databases",
	 .flag = &options.replicate_server},
	{"max-databases", "NUMBER", "init", "make room for so many further databases (default: 16)",
	 .count = &options.max_databases},
	{"schema", "SCHEMA", "init", "the schema for the functions (default: public)",
	 .text = &options.schema},
	{"token-file", "FILE", "join", "read the token from this file", .text = &options.token_file},
	{"value-file", "FILE", "config", "read the value from this file", .text = &options.value_file},
	{"witness", NULL, "join", "vote, but store no tables", .flag = &options.witness},
	{"no-roles", NULL, "join", "do not copy the cluster's roles", .flag = &options.no_roles},
	{"timeout", "DURATION", "join restart remove leave rejoin recover",
	 "how long to wait without progress (default: 5min)", .duration = &options.timeout},
	{"drain-timeout", "DURATION", "drain restart leave",
	 "how long to wait for transactions (default: 30s)", .duration = &options.drain_timeout},
	{"no-update", NULL, "restart", "do not update the extension to the installed version",
	 .flag = &options.no_update},
	{"accept-loss", NULL, "recover", "give up the writes that only other members have",
	 .flag = &options.accept_loss},
	{"valid-for", "DURATION", "init join recover renew",
	 "the certificate's lifetime (default: 1825d)", .duration = &options.valid_for},
	{"expires", "DURATION", "invite replace", "the token's lifetime (default: 1h)",
	 .duration = &options.expires},
	{"no-vote", NULL, "invite", "invite a non-voting member", .flag = &options.no_vote},
	{"keep-keys", NULL, "join remove leave", "the former member's keys stay valid",
	 .flag = &options.keep_keys},
	{"force", NULL, "remove restart drain leave replicate rekey",
	 "even if voters are down, or clients are in the way", .flag = &options.force},
	{"copied", NULL, "open", "accept a copy that is not a fresh base backup",
	 .flag = &options.copied},
	{"rollback-prepared", NULL, "open", "roll back the cluster's prepared transactions in the copy",
	 .flag = &options.rollback_prepared},
	{"init-command", "PROGRAM", "run", "initializes an empty volume (default: initdb)",
	 .text = &options.init_command},
	{"http", "[HOST:]PORT", "probe", "keep running, and answer the checks over HTTP",
	 .text = &options.http},
	{"watch", NULL, "status", "repeat every two seconds", .flag = &options.watch, .letter = 'w'},
	{"dry-run", NULL,
	 "init invite join replicate config restart drain undrain replace remove leave rejoin recover open transfer renew rekey",
	 "show the changes, but do not make them", .flag = &options.dry_run, .letter = 'n'},
	{"pgdata", "DIRECTORY", NULL, "the server's data directory", .text = &options.pgdata,
	 .letter = 'D'},
	{"cluster", "VERSION/NAME", NULL, "the server, as Debian names it", .text = &options.cluster},
	{"host", "HOST", NULL, "the server's host or socket directory", .text = &options.host,
	 .letter = 'h'},
	{"port", "PORT", NULL, "the server's port", .text = &options.port, .letter = 'p'},
	{"username", "NAME", NULL, "the role to connect as", .text = &options.username, .letter = 'U'},
	{"dbname", "NAME", NULL, "the cluster's database", .text = &options.database, .letter = 'd'},
	{"json", NULL, NULL, "print the result as JSON", .flag = &options.json},
	{"version", NULL, NULL, "show the version, then exit", .flag = &version, .letter = 'V'},
	{"help", NULL, NULL, "show this help, then exit", .flag = &help},
};

static _Noreturn void
usage_error(const Command *command, const char *message)
{
	fail(EXIT_USAGE, NULL,
		 format("Try \"paxosctl %s--help\" for more information.",
				command != NULL ? format("%s ", command->name) : ""),
		 "%s", message);
}

static bool
accepts(const Command *command, const Option *option)
{
	return option->commands == NULL ||
		   (command != NULL &&
			strstr(format(" %s ", option->commands), format(" %s ", command->name)) != NULL);
}

static const char *
synopsis(const Command *command)
{
	return command->argument != NULL ? format("%s %s", command->name, command->argument)
									 : command->name;
}

static void
print_help(const Command *command)
{
	if (command != NULL)
		printf("paxosctl %s: %s.\n\nUsage:\n  paxosctl %s [OPTION]...\n", command->name,
			   command->summary, synopsis(command));
	else
	{
		printf("paxosctl sets up and administers a paxos_ext cluster.\n\n"
			   "Usage:\n  paxosctl COMMAND [OPTION]...\n\nCommands:\n");
		for (int i = 0; i < lengthof(commands); i++)
			printf("  %-20s %s\n", synopsis(&commands[i]), commands[i].summary);
	}

	printf("\nOptions:\n");
	for (const Option *o = option_table; o < option_table + lengthof(option_table); o++)
	{
		if (accepts(command, o))
			printf("  %-3s --%-24s %s\n", o->letter != '\0' ? format("-%c,", o->letter) : "",
				   o->value_name != NULL ? format("%s=%s", o->name, o->value_name) : o->name,
				   o->help);
	}

	printf("\nExamples:\n%s",
		   command != NULL
			   ? command->examples
			   : "  paxosctl init --dbname app --restart     # on the first server\n"
				 "  paxosctl invite                          # on any member\n"
				 "  paxosctl join --restart                  # on the next server\n"
				 "  paxosctl join --help                     # the options of a command\n");
	printf("\nExit codes:\n"
		   "  0 success   1 error   2 wrong usage   3 restart the server, then repeat\n"
		   "  4 problems found   5 no quorum   6 no connection   7 token rejected\n");
}

static long
parse_duration(const Command *command, const Option *option, const char *text)
{
	static const struct
	{
		const char *name;
		long seconds;
	} units[] = {{"s", 1}, {"min", MINUTE}, {"h", HOUR}, {"d", DAY}};
	char *unit;
	long n = strtol(text, &unit, 10);

	for (int i = 0; i < lengthof(units); i++)
	{
		if (equal(unit, units[i].name) && n > 0 && n <= 7300 * DAY / units[i].seconds)
			return n * units[i].seconds;
	}
	usage_error(command, format("--%s needs a duration such as 30s, 10min, 2h or 90d, up to 7300d",
								option->name));
}

static int
parse_count(const Command *command, const Option *option, const char *text)
{
	long n = is_number(text) ? strtol(text, NULL, 10) : 0;

	if (n < 1 || n > MOST_DATABASES)
		usage_error(command,
					format("--%s needs a number from 1 to %d", option->name, MOST_DATABASES));
	return (int) n;
}

/* Stores the values of the options, and marks those that were given. */
static void
parse_options(int argc, char **argv, const char **given)
{
	struct option long_options[lengthof(option_table) + 1] = {{0}};
	Buffer letters = {0};
	int code;

	append(&letters, ":");
	for (int i = 0; i < lengthof(option_table); i++)
	{
		const Option *o = &option_table[i];

		long_options[i].name = o->name;
		long_options[i].has_arg = o->flag != NULL ? no_argument : required_argument;
		long_options[i].val = o->letter != '\0' ? o->letter : FIRST_LONG_OPTION + i;
		if (o->letter != '\0')
			append(&letters, "%c%s", o->letter, o->flag != NULL ? "" : ":");
	}

	while ((code = getopt_long(argc, argv, letters.data, long_options, NULL)) != -1)
	{
		const char *word =
			contains_token(argv[optind - 1])
				? format("%.*s", (int) strcspn(argv[optind - 1], "=_"), argv[optind - 1])
				: argv[optind - 1];

		if (code == ':')
			usage_error(NULL, format("option \"%s\" needs a value", word));
		if (code == '?' && optopt > 0 && optopt < FIRST_LONG_OPTION)
			usage_error(NULL, format("invalid option \"-%c\"", optopt));
		if (code == '?')
			usage_error(NULL, format("invalid option \"%.*s\"", (int) strcspn(word, "="), word));
		for (int i = 0; i < lengthof(option_table); i++)
		{
			if (long_options[i].val != code)
				continue;
			given[i] = optarg != NULL ? optarg : "";
			if (option_table[i].flag != NULL)
				*option_table[i].flag = true;
			else if (option_table[i].text != NULL)
				*option_table[i].text = optarg;
		}
	}
}

/* Erases tokens from the process list, which shows the memory that argv points to. */
static void
hide_tokens(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
	{
		char *visible = argv[i];

		if (!contains_token(visible))
			continue;
		argv[i] = format("%s", visible);
		memset(visible, '*', strlen(visible));
	}
}

/* getopt would take the value in "config set NAME -1" for an option.  The command removes the space again. */
static void
protect_negative_values(int argc, char **argv)
{
	bool is_after_set = false;

	for (int i = 1; i < argc && !equal(argv[i], "--"); i++)
	{
		if (is_after_set && argv[i][0] == '-' && isdigit((unsigned char) argv[i][1]))
			argv[i] = format(" %s", argv[i]);
		is_after_set |= equal(argv[i], "set");
	}
}

/* Anywhere but as the argument of "join", a token would end up in a message or a statement. */
static void
reject_misplaced_token(int argc, char **argv, const char *command)
{
	for (int i = 1; i < argc; i++)
	{
		if (contains_token(argv[i]) && !(argv[i] == options.argument && equal(command, "join")))
			fail(EXIT_USAGE, NULL,
				 "Run \"paxosctl join\" without the token, and enter it when you are asked for it.",
				 "a token is not allowed in this place of the command line");
	}
}

CommandFunction
parse_command_line(int argc, char **argv)
{
	const char *given[lengthof(option_table)] = {0};
	const Command *command = NULL;
	const char *name;

	hide_tokens(argc, argv);
	protect_negative_values(argc, argv);
	parse_options(argc, argv, given);
	name = optind < argc ? argv[optind++] : NULL;
	options.argument = optind < argc ? argv[optind++] : NULL;
	reject_misplaced_token(argc, argv, name);

	for (int i = 0; i < lengthof(commands); i++)
	{
		if (equal(commands[i].name, name))
			command = &commands[i];
	}
	if (version || help)
	{
		if (version)
			printf("paxosctl (paxos_ext) %s\n", PAXOS_EXT_VERSION);
		else
			print_help(command);
		exit(EXIT_OK);
	}
	if (command == NULL)
		usage_error(NULL,
					name != NULL ? format("unknown command \"%s\"", name) : "no command specified");

	for (int i = 0; i < lengthof(option_table); i++)
	{
		const Option *o = &option_table[i];

		if (given[i] != NULL && !accepts(command, o))
			usage_error(command, format("\"%s\" has no option --%s", command->name, o->name));
		if (given[i] != NULL && o->duration != NULL)
			*o->duration = parse_duration(command, o, given[i]);
		if (given[i] != NULL && o->count != NULL)
			*o->count = parse_count(command, o, given[i]);
	}
	if (command->function == command_run)
		options.server_arguments = argv + optind - (options.argument != NULL);
	else if (command->function == command_config)
		options.operands = argv + optind;
	else if (optind < argc || (options.argument != NULL && command->argument == NULL))
		usage_error(command, "too many arguments");
	if (options.argument == NULL && command->argument != NULL && command->argument[0] != '[')
		usage_error(command, format("no %s specified", lower_case(command->argument)));
	if (options.restart_command != NULL)
		options.restart = true;
	return command->function;
}
