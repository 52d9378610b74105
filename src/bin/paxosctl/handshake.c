/*
 * handshake.c
 *	  The certificates that a PostgreSQL server presents.
 *
 * libpq shows them only after it has logged in.  A joining server needs the authority's certificate
 * before it may log in, and "doctor" needs to see a certificate that has expired.  So this file asks
 * for TLS as libpq would, completes the handshake, and disconnects.  It sends nothing else.
 */
#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "handshake.h"
#include "text.h"

#define TIMEOUT_SECONDS 10

/* The message SSLRequest: its length, and the code 1234.5679. */
static const unsigned char ssl_request[] = {0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f};

/* Returns a socket whose operations time out, or -1. */
static int
open_socket(Address address, const char **error)
{
	const struct timeval timeout = {.tv_sec = TIMEOUT_SECONDS};
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	int rc = getaddrinfo(address.host, format("%d", address.port), &hints, &found);
	int fd = -1;

	if (rc != 0)
	{
		*error = gai_strerror(rc);
		return -1;
	}
	for (const struct addrinfo *a = found; a != NULL && fd < 0; a = a->ai_next)
	{
		fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) == 0 &&
			setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0 &&
			connect(fd, a->ai_addr, a->ai_addrlen) == 0)
			break;
		*error = strerror(errno == EINPROGRESS ? ETIMEDOUT : errno);
		if (fd >= 0)
			close(fd);
		fd = -1;
	}
	freeaddrinfo(found);
	return fd;
}

static void
start_tls(int fd, Handshake *handshake)
{
	SSL_CTX *context = SSL_CTX_new(TLS_client_method());
	SSL *ssl = context != NULL ? SSL_new(context) : NULL;

	if (ssl != NULL && SSL_set_fd(ssl, fd) && SSL_connect(ssl) == 1 &&
		SSL_get_peer_cert_chain(ssl) != NULL)
	{
		handshake->chain = X509_chain_up_ref(SSL_get_peer_cert_chain(ssl));
		SSL_shutdown(ssl);
	}
	if (handshake->chain == NULL)
		handshake->error = "The TLS handshake failed.";
	SSL_free(ssl);
	SSL_CTX_free(context);
	ERR_clear_error();
}

Handshake
shake_hands(Address address)
{
	Handshake handshake = {0};
	int fd = open_socket(address, &handshake.error);
	char answer;

	if (fd < 0)
		return handshake;
	handshake.connected = true;
	if (write(fd, ssl_request, sizeof(ssl_request)) != (ssize_t) sizeof(ssl_request) ||
		read(fd, &answer, 1) != 1)
		handshake.error = "The server does not answer.";
	else if (answer != 'S')
		handshake.error = "The server does not accept TLS connections.";
	else
		start_tls(fd, &handshake);
	close(fd);
	return handshake;
}
