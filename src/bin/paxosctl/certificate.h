/*
 * certificate.h
 *	  The cluster's certificate authority, and the certificates that it issues.
 */
#ifndef PAXOSCTL_CERTIFICATE_H
#define PAXOSCTL_CERTIFICATE_H

#include <stdbool.h>

#include <openssl/sha.h>
#include <openssl/x509.h>

typedef struct Fingerprint
{
	unsigned char bytes[SHA256_DIGEST_LENGTH];
} Fingerprint;

typedef STACK_OF(X509) Certificates;

/* With the node's certificate, that makes the ten that Java accepts. */
#define LONGEST_CHAIN 9

typedef struct Authority
{
	EVP_PKEY *key;
	X509 *certificate;   /* signed by itself */
	Certificates *chain; /* only that certificate, unless it has replaced another authority */
} Authority;

extern void random_bytes(unsigned char *bytes, int length);

/* Creates a new authority, in place of any other. */
extern void create_authority(void);

/* The same for nodes that share a secret, from which each derives the authority's key. */
extern EVP_PKEY *key_from_secret(const char *secret);
extern void create_authority_with_key(EVP_PKEY *key);

/* The end of the name of that authority.  It is public. */
extern const char *authority_id(EVP_PKEY *key);

/* False if the certificate is NULL. */
extern bool is_signed_with(X509 *certificate, EVP_PKEY *key);

/* Stores the authority of an existing cluster.  'key' is its file.  The certificate is needed only if that has no chain. */
extern void store_authority(X509 *certificate, const char *key);

/* The same, with the chain that a member has presented after its own certificate. */
extern void store_authority_of(const Certificates *presented, EVP_PKEY *key);

/* All fields are NULL unless the key and its certificate are there. */
extern Authority stored_authority(void);

/* With this key, or a new one if it is NULL.  A chain that would be too long begins anew, with 'authority'. */
extern Authority successor_of(Authority authority, EVP_PKEY *key);

/* The texts of a member's files.  The second has a new key, and the names and the lifetime of the former certificate. */
extern const char *authority_key_file(Authority authority);
extern const char *node_file_like(X509 *former, Authority authority);

/* The list with this authority in place of all that have its name.  Those that a user has added stay. */
extern const char *trusting_only(X509 *authority, const char *trusted);

/* Replaces the node's key and certificate with new ones for this host. */
extern void issue_node_certificate(const char *host);

/* Does the node have a current certificate of the stored authority for this host? */
extern bool node_certificate_fits(const char *host);

/* The first certificate in the file; NULL if there is none. */
extern X509 *read_certificate(const char *path);

/* The stored authority's certificate; NULL unless its key is there too. */
extern X509 *read_authority(void);

extern Certificates *parse_certificates(const char *text);
extern const char *certificate_pem(X509 *certificate);

/* For a file that makes libpq trust an authority by its certificate, or by its link. */
extern const char *trusted_pem(X509 *certificate);

extern Fingerprint fingerprint_of(const X509 *certificate);

/* These return NULL and -1 if the list has no such certificate.  The list can be NULL. */
extern X509 *with_fingerprint(const Certificates *all, const Fingerprint *fingerprint);
extern int position_of_key(const Certificates *all, EVP_PKEY *key);

/* Negative if the certificate has expired. */
extern double days_left(const X509 *certificate);
extern const char *expiry_date(const X509 *certificate);

#endif /* PAXOSCTL_CERTIFICATE_H */
