/*
 * address.h
 *	  Where a member listens: a host name or an IP address, and a port.
 */
#ifndef PAXOSCTL_ADDRESS_H
#define PAXOSCTL_ADDRESS_H

#include <stdbool.h>

/* The role that members connect as.  It is also the common name of their certificates. */
#define NODE_ROLE "paxos_node"

/* Every invitation is a role with this prefix, and a member of the group. */
#define INVITATION_PREFIX "paxos_invitation_"
#define INVITED_ROLE "paxos_invited"

typedef struct Address
{
	const char *host;
	int port;
} Address;

/* HOST, HOST:PORT, an IPv6 address, or [IPv6 address]:PORT.  Exits with the hint if it is none of these. */
extern Address parse_address(const char *text, int default_port, const char *hint);

/* Parses and resolves --address.  Its default is this machine's fully qualified name. */
extern Address chosen_address(int default_port);

/* Those in an environment variable, between commas or spaces.  The array ends with a host of NULL. */
extern const Address *addresses_in_variable(const char *variable);

extern Address address_of_conninfo(const char *conninfo);
extern const char *address_text(Address address);
extern bool same_address(Address a, Address b);

/* The connection string of a member that was set up by paxosctl. */
extern const char *node_conninfo(Address address, const char *database);

/* Host names have no case, so a column with such strings is compared in this form, with lower_case(). */
#define FOLDED_CONNINFO "lower(conninfo COLLATE \"C\")"

/* Could a server on this machine have this item in listen_addresses? */
extern bool can_listen_on(const char *host);

extern bool is_ip_address(const char *host);
extern bool is_loopback(const char *host);

/* The first label of a host name.  NULL if the host has no name of its own. */
extern const char *default_member_name(Address address);

#endif /* PAXOSCTL_ADDRESS_H */
