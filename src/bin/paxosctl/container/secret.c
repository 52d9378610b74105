/*
 * secret.c
 *	  The nodes' shared secret.
 *
 * It is only turned into the key of the certificate authority.  It is not stored, sent or passed to another program, and
 * no message may include it.
 *
 * Each reading of the file (variables.c) gives a key.  A member keeps the one that it has.  Another node begins with the
 * first, and changes to a later one that a peer has.  It never changes back, so two nodes do not swap theirs.
 *
 * The cluster knows nothing of the secret but the certificates on its volumes.  "rekey" replaces those while it runs, and a new
 * node then takes the authority's name and chain from a peer.  Stopped nodes need no majority for a new secret.  It is
 * accepted by the id of its authority.  A variable that is left behind then accepts no wrong file later.
 */
#include <string.h>

#include "certificate.h"
#include "files.h"
#include "handshake.h"
#include "report.h"
#include "secret.h"
#include "stage.h"
#include "variables.h"

/* Whoever can connect sees the authority's public key, and can test guesses of the secret against it. */
#define MIN_SECRET_LENGTH 32
#define SECRET_HINT "Give all nodes the same file, with the output of \"openssl rand -hex 32\"."

static EVP_PKEY *keys[MAX_READINGS];
static int n_keys;

static char *
trimmed_lines(const char *text)
{
	char *rest = trimmed(text);
	Buffer lines = {0};

	for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
		append_item(&lines, "\n", trimmed(line));
	return lines.data;
}

void
read_secret(void)
{
	Readings secrets;
	bool has_mark;

	if (variable("PAXOS_SECRET_FILE") == NULL)
		fail(EXIT_USAGE, NULL, SECRET_HINT, "PAXOS_SECRET_FILE is not set");
	secrets = readings_of_file("PAXOS_SECRET_FILE", trimmed_lines);
	has_mark = starts_with(read_file(variable("PAXOS_SECRET_FILE")), BYTE_ORDER_MARK);

	/* Version 1.3 has counted the bytes of CRs and a mark, but a mark that the file lacks does not make a secret long enough. */
	for (int i = 0; i < secrets.n; i++)
	{
		const char *secret = trimmed(secrets.values[i]);

		if (strlen(secret) >= MIN_SECRET_LENGTH &&
			(n_keys > 0 || has_mark || !starts_with(secret, BYTE_ORDER_MARK)))
			keys[n_keys++] = key_from_secret(secret);
	}
	if (n_keys == 0)
		fail(EXIT_USAGE, NULL, SECRET_HINT, "the secret has fewer than %d characters",
			 MIN_SECRET_LENGTH);
}

EVP_PKEY *
key_of_secret(void)
{
	return keys[0];
}

/* Which key has signed it?  -1 if none has. */
static int
signer_of(X509 *certificate)
{
	int key = n_keys - 1;

	while (key >= 0 && !is_signed_with(certificate, keys[key]))
		key--;
	return key;
}

bool
is_of_our_secret(X509 *certificate)
{
	return signer_of(certificate) >= 0;
}

static void
install_key(int key)
{
	if (!is_signed_with(read_authority(), keys[key]))
		create_authority_with_key(keys[key]);
	issue_node_certificate(container.self->host);
}

/* Otherwise a node that has been given the wrong file would cut itself off. */
static void
check_peers_are_stopped(X509 *authority)
{
	for (const Address *peer = container.peers; authority != NULL && peer->host != NULL; peer++)
	{
		Handshake handshake = peer != container.self ? shake_hands(*peer) : (Handshake){0};

		if (handshake.chain != NULL &&
			is_signed_with(sk_X509_value(handshake.chain, 0), X509_get0_pubkey(authority)))
			fail(EXIT_ERROR, format("%s is running with the old one.", address_text(*peer)),
				 "Stop all nodes first.", "cannot change the secret");
	}
}

void
install_secret(void)
{
	Certificates *trusted = parse_certificates(read_file(AUTHORITY_CERTIFICATE_FILE));
	X509 *authority = sk_X509_value(trusted, 0);
	int key = read_stage() > STAGE_EXISTING ? signer_of(authority) : 0;

	/* While "rekey" is unfinished, both secrets are right, and neither decides which authority is in use. */
	for (int i = 0; i < sk_X509_num(trusted); i++)
	{
		if (read_stage() > STAGE_EXISTING && read_authority() != NULL &&
			is_of_our_secret(sk_X509_value(trusted, i)))
		{
			issue_node_certificate(container.self->host);
			return;
		}
	}
	if (key >= 0)
	{
		install_key(key);
		return;
	}
	if (!equal(variable("PAXOS_ACCEPT_SECRET"), authority_id(keys[0])))
		fail(
			EXIT_ERROR, "The cluster of this volume has another one.",
			format("Check the file that PAXOS_SECRET_FILE names.  To make it the cluster's secret, "
				   "stop all nodes, and start them with PAXOS_ACCEPT_SECRET=%s.",
				   authority_id(keys[0])),
			"wrong secret");
	check_peers_are_stopped(authority);
	install_key(0);
	note("paxosctl: the secret has been changed, and with it " AUTHORITY_CERTIFICATE_FILE);
}

bool
follow_authority_of(const Certificates *presented)
{
	int key = signer_of(sk_X509_value(presented, 0));
	bool has_links = sk_X509_num(presented) > 2;

	if (read_stage() > STAGE_EXISTING)
		return false;
	if (has_links && sk_X509_num(stored_authority().chain) <= 1)
		store_authority_of(presented, keys[key]);
	else if (key <= signer_of(read_certificate(NODE_FILE)))
		return false;
	install_key(key);
	return true;
}
