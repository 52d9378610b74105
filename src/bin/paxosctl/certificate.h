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

/* Stores the authority of an existing cluster.  The key is in PEM format. */
extern void store_authority(X509 *certificate, const char *key);

/* Replaces the node's key and certificate with new ones for this host. */
extern void issue_node_certificate(const char *host);

/* Does the node have a current certificate of the stored authority for this host? */
extern bool node_certificate_fits(const char *host);

/* The first certificate in the file; NULL if there is none. */
extern X509 *read_certificate(const char *path);

/* The stored authority's certificate; NULL unless its key is there too. */
extern X509 *read_authority(void);

extern const char *certificate_pem(X509 *certificate);
extern Fingerprint fingerprint_of(const X509 *certificate);
extern bool has_fingerprint(const X509 *certificate, const Fingerprint *fingerprint);

/* Negative if the certificate has expired. */
extern double days_left(const X509 *certificate);
extern const char *expiry_date(const X509 *certificate);

#endif /* PAXOSCTL_CERTIFICATE_H */
