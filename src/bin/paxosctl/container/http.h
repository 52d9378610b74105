/*
 * http.h
 *	  The checks of "paxosctl probe" over HTTP.
 */
#ifndef PAXOSCTL_HTTP_H
#define PAXOSCTL_HTTP_H

#include "address.h"

/* [HOST:]PORT.  Without a host, that of the result is NULL.  Exits if the text is neither; 'source' is the option or variable. */
extern Address parse_http_address(const char *text, const char *source);

/* Returns a listening socket, or exits. */
extern int listen_for_http(Address address);

/* Gives up root for good, and answers requests until a signal ends the process. */
extern _Noreturn void serve_http(int listener);

#endif /* PAXOSCTL_HTTP_H */
