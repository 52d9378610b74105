/*
 * certificates.c
 *	  The alarm "certificate expires".
 *
 * Open connections outlive their certificates, so nothing else shows the problem until a node restarts and cannot return.
 * Only the certificates count on which this node's membership depends: its server's if the others verify it, those with
 * which it logs in, and the authorities that have signed them.  A bundle of authorities can have expired ones that nobody uses.
 *
 * State: what the files said.  The server presents a certificate until a reload, whatever has replaced its file.  libpq reads its
 * own for each connection, so those are also read every minute.
 */
#include "postgres.h"

#ifdef USE_OPENSSL
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#endif

#include "libpq-fe.h"
#include "libpq/libpq.h"
#include "postmaster/postmaster.h"
#include "utils/timestamp.h"

#include "acceptor/configuration.h"
#include "base/alarm.h"
#include "base/shmem.h"
#include "config/certificates.h"

#define WARNING_MS (INT64CONST(30) * SECS_PER_DAY * 1000)
#define READ_AGAIN_US UINT64CONST(60000000)
#define MAX_CHAIN 8

typedef struct Expiry
{
	TimestampTz at;
	char what[MAXPGPATH];
} Expiry;

#ifdef USE_OPENSSL

typedef STACK_OF(X509) Certificates;

static Certificates *
read_certificates(const char *path)
{
	Certificates *all = sk_X509_new_null();
	BIO *file = path != NULL ? BIO_new_file(path, "r") : NULL;
	X509 *certificate;

	while (file != NULL && (certificate = PEM_read_bio_X509(file, NULL, NULL, NULL)) != NULL)
		sk_X509_push(all, certificate);
	BIO_free(file);
	ERR_clear_error();
	return all;
}

static TimestampTz
end_of(const X509 *certificate)
{
	struct tm end;

	return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1
			   ? time_t_to_timestamptz(timegm(&end))
			   : DT_NOEND;
}

/* An authority that has been renewed can be there twice. */
static X509 *
issuer_of(X509 *certificate, Certificates *all)
{
	X509 *issuer = NULL;

	for (int i = 0; i < sk_X509_num(all); i++)
	{
		X509 *other = sk_X509_value(all, i);

		if (other != certificate && X509_check_issued(other, certificate) == X509_V_OK &&
			(issuer == NULL || end_of(other) > end_of(issuer)))
			issuer = other;
	}
	return X509_check_issued(certificate, certificate) == X509_V_OK ? NULL : issuer;
}

/* Lowers *first to the end of the first certificate in the file, or of one of its authorities. */
static void
read_chain(const char *path, const char *authorities, Expiry *first)
{
	Certificates *chain = read_certificates(path);
	Certificates *trusted = read_certificates(authorities);
	X509 *certificate = sk_X509_value(chain, 0);

	for (int i = 0; certificate != NULL && i < MAX_CHAIN; i++)
	{
		if (end_of(certificate) < first->at)
		{
			first->at = end_of(certificate);
			snprintf(first->what, sizeof(first->what), "%sthe certificate in \"%s\"",
					 i > 0 ? "the authority of " : "", path);
		}

		/* As in a verification, the trusted copy of an authority counts, not one that comes with the certificate. */
		certificate =
			issuer_of(certificate, issuer_of(certificate, trusted) != NULL ? trusted : chain);
	}
	sk_X509_pop_free(chain, X509_free);
	sk_X509_pop_free(trusted, X509_free);
}

#else
#define read_chain(path, authorities, first) ((void) (authorities))
#endif

/* NULL if the connection string lacks the keyword. */
static char *
option_of(const PaxosMember *member, const char *keyword)
{
	PQconninfoOption *options = PQconninfoParse(member->conninfo, NULL);
	char *value = NULL;

	for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
	{
		if (strcmp(o->keyword, keyword) == 0 && o->val != NULL)
			value = pstrdup(o->val);
	}
	PQconninfoFree(options);
	return value;
}

static void
read_server_certificate(const PaxosMember *self, Expiry *first)
{
	const char *mode = option_of(self, "sslmode");
	const char *authorities = option_of(self, "sslrootcert");

	/* With a root certificate, libpq verifies the server in every mode. */
	if (EnableSSL &&
		(authorities != NULL || (mode != NULL && strncmp(mode, "verify", strlen("verify")) == 0)))
		read_chain(ssl_cert_file, authorities, first);
}

void
paxos_certificates_look(List *members)
{
	static Expiry server;
	static Expiry first;
	static TimestampTz read_after = 0; /* this reload */
	static px_usec read_at = 0;
	TimestampTz now = GetCurrentTimestamp();
	bool is_new = members == NIL || read_after != PgReloadTime;
	ListCell *lc;

	if (is_new)
	{
		server.at = DT_NOEND;
		read_after = 0;
	}
	if (is_new || paxos_now_us() >= read_at + READ_AGAIN_US)
	{
		read_at = paxos_now_us();
		first.at = DT_NOEND;
		foreach (lc, members)
		{
			const PaxosMember *member = lfirst(lc);

			read_chain(option_of(member, "sslcert"), option_of(member, "sslrootcert"), &first);
			if (is_new && member->node == paxos_shared->node_id)
			{
				read_server_certificate(member, &server);
				read_after = PgReloadTime;
			}
		}
		if (server.at <= first.at)
			first = server;
	}
	if (first.at > TimestampTzPlusMilliseconds(now, WARNING_MS))
		(void) paxos_alarm_clear(PAXOS_ALARM_CERTIFICATE, 0);
	else
		paxos_alarm_raise(PAXOS_ALARM_CERTIFICATE, 0,
						  psprintf("%s %s at %s", first.what,
								   first.at < now ? "expired" : "expires",
								   timestamptz_to_str(first.at)));
}
