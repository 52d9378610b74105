/*
 * client_input.c
 *	  Whether the client has sent something that this backend has not read yet.
 *
 * No state.
 */
#include "postgres.h"

#include "libpq/libpq.h"
#include "miscadmin.h"

#include "base/compat.h"
#include "net/client_input.h"

bool
paxos_input_is_buffered(void)
{
#ifdef USE_OPENSSL
	if (MyProcPort->ssl_in_use && SSL_pending(MyProcPort->ssl) > 0)
		return true;
#endif
	return PaxosInputIsThere();
}

bool
paxos_input_can_be_seen(void)
{
#ifdef ENABLE_GSS
	return !be_gssapi_get_enc(MyProcPort);
#else
	return true;
#endif
}
