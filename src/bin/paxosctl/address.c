/*
 * address.c
 *	  Where a member listens: a host name or an IP address, and a port.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "address.h"
#include "database.h"
#include "files.h"
#include "options.h"
#include "report.h"

#define DEFAULT_PORT 5432
#define ADDRESS_HINT \
	"Use --address to give the name or IP address by which all members reach this server."

bool
is_ip_address(const char *host)
{
	struct in6_addr binary;

	return inet_pton(AF_INET, host, &binary) == 1 || inet_pton(AF_INET6, host, &binary) == 1;
}

bool
is_loopback(const char *host)
{
	return equal_ignoring_case(host, "localhost") || equal(host, "::1") ||
		   (is_ip_address(host) && starts_with(host, "127."));
}

bool
can_listen_on(const char *host)
{
	struct addrinfo hints = {.ai_flags = AI_PASSIVE, .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	bool bound = false;

	if (equal(host, "*"))
		return true;
	if (getaddrinfo(host, "0", &hints, &found) != 0)
		return false;
	for (const struct addrinfo *a = found; a != NULL && !bound; a = a->ai_next)
	{
		int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

		if (fd < 0)
			continue;
		bound = bind(fd, a->ai_addr, a->ai_addrlen) == 0;
		close(fd);
	}
	freeaddrinfo(found);
	return bound;
}

/* Only these characters can be in a certificate. */
static bool
is_host_name(const char *host)
{
	for (const char *c = host; *c != '\0'; c++)
	{
		if (!isalnum((unsigned char) *c) && strchr("-_.", *c) == NULL)
			return false;
	}
	return host[0] != '\0';
}

/* Returns the canonical name. */
static const char *
resolve(const char *host)
{
	struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	int rc = getaddrinfo(host, NULL, &hints, &found);

	if (rc != 0)
		fail(EXIT_ERROR, NULL, ADDRESS_HINT, "could not resolve host name \"%s\": %s", host,
			 gai_strerror(rc));
	host = format("%s", found->ai_canonname != NULL ? found->ai_canonname : host);
	freeaddrinfo(found);
	return host;
}

Address
parse_address(const char *text, int default_port, const char *hint)
{
	char *host = format("%s", text);
	char *colon = strrchr(host, ':');
	char *rest = "";
	long port = default_port;

	if (colon != NULL && !is_ip_address(host) && !ends_with(host, "]"))
	{
		*colon = '\0';
		port = strtol(colon + 1, &rest, 10);
	}
	if (host[0] == '[' && ends_with(host, "]"))
		host = format("%.*s", (int) strlen(host) - 2, host + 1);
	if (*rest != '\0' || port < 1 || port > 65535 || !(is_host_name(host) || is_ip_address(host)))
		fail(EXIT_USAGE, NULL, hint, "invalid address \"%s\"", text);
	return (Address){host, (int) port};
}

Address
chosen_address(int default_port)
{
	char own_name[256] = "";
	Address address;

	if (options.address == NULL)
	{
		if (gethostname(own_name, sizeof(own_name) - 1) != 0)
			fail_system("could not get the host name");
		return parse_address(resolve(own_name), default_port, ADDRESS_HINT);
	}
	address = parse_address(options.address, default_port, ADDRESS_HINT);
	(void) resolve(address.host);
	return address;
}

const Address *
addresses_in_variable(const char *variable)
{
	const char *value = getenv(variable);
	char *rest = format("%s", value != NULL ? value : "");
	const char *hint = format("%s is a list of host names, separated by commas.", variable);
	Buffer array = {0};
	Address address;

	for (const char *item; (item = strsep(&rest, ", \t\r\n")) != NULL;)
	{
		if (item[0] == '\0')
			continue;
		address = parse_address(item, DEFAULT_PORT, hint);
		append_bytes(&array, &address, sizeof(address));
	}
	address = (Address){0};
	append_bytes(&array, &address, sizeof(address));
	return (const Address *) array.data;
}

Address
address_of_conninfo(const char *conninfo)
{
	const char *host = conninfo_value(conninfo, "host");
	const char *port = conninfo_value(conninfo, "port");

	return (Address){host != NULL ? host : conninfo_value(conninfo, "hostaddr"),
					 port != NULL ? (int) strtol(port, NULL, 10) : DEFAULT_PORT};
}

/* Returns NULL if the host is unknown. */
const char *
address_text(Address address)
{
	if (address.host == NULL)
		return NULL;
	return format(strchr(address.host, ':') != NULL ? "[%s]:%d" : "%s:%d", address.host,
				  address.port);
}

bool
same_address(Address a, Address b)
{
	return equal_ignoring_case(a.host, b.host) && a.port == b.port;
}

const char *
node_conninfo(Address address, const char *database)
{
	return format("host=%s port=%d dbname=%s user=" NODE_ROLE " sslmode=verify-full "
				  "sslrootcert=" AUTHORITY_CERTIFICATE_FILE " sslcert=" NODE_FILE
				  " sslkey=" NODE_FILE,
				  quote_conninfo(address.host), address.port, quote_conninfo(database));
}

const char *
default_member_name(Address address)
{
	const char *label = format("%.*s", (int) strcspn(address.host, "."), address.host);

	if (is_ip_address(address.host) || is_loopback(address.host) || is_number(label))
		return NULL;
	return label;
}
