/*
 * certificate.c
 *	  The cluster's certificate authority, and the certificates that it issues.
 *
 * Every member has the authority's key.  Members trust each other completely anyway
 * (docs/security.md), and so any member can invite a server, and each renews its own certificate.
 *
 * A node has one certificate for both directions.  As a server it is checked by its
 * subjectAltName, which is the host.  As a client it is checked by its common name, which is the role.
 *
 * An authority that replaces another one has the same name, and a "link": a certificate for its key that is signed by its
 * predecessor.  Servers present all links, so a client that trusts an earlier authority verifies them.  No link leads the other
 * way, so whoever trusts only the current authority accepts nothing that an earlier one has signed.  The "chain" is the links,
 * newest first, and then the certificate of the oldest authority.  It follows the key in that one's file.
 *
 * The authorities of version 1.4 allow no intermediate certificates.  RFC 5280 does not count those that keep the name.
 */
#include <string.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "address.h"
#include "certificate.h"
#include "files.h"
#include "options.h"
#include "report.h"

#define SECONDS_PER_DAY 86400L
#define AUTHORITY_LIFETIME (7300 * SECONDS_PER_DAY)
#define AUTHORITY_ID_LENGTH 6
#define SECRET_ITERATIONS 100000

/* A member whose clock is behind must accept a new certificate too. */
#define BACKDATING SECONDS_PER_DAY

static void
check(bool ok, const char *action)
{
	if (!ok)
		fail(EXIT_ERROR, ERR_reason_error_string(ERR_get_error()), NULL, "could not %s", action);
}

void
random_bytes(unsigned char *bytes, int length)
{
	check(RAND_bytes(bytes, length) == 1, "generate random numbers");
}

static EVP_PKEY *
generate_key(void)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, NULL);
	EVP_PKEY *key = NULL;

	check(context != NULL && EVP_PKEY_keygen_init(context) > 0 &&
			  EVP_PKEY_CTX_set_ec_paramgen_curve_nid(context, NID_X9_62_prime256v1) > 0 &&
			  EVP_PKEY_keygen(context, &key) > 0,
		  "generate a key");
	EVP_PKEY_CTX_free(context);
	return key;
}

/* ---- PEM ---- */

static const char *
take_text(BIO *memory)
{
	char *data;
	long length = BIO_get_mem_data(memory, &data);
	const char *text = format("%.*s", (int) length, data);

	BIO_free(memory);
	return text;
}

const char *
certificate_pem(X509 *certificate)
{
	BIO *memory = BIO_new(BIO_s_mem());

	check(memory != NULL && PEM_write_bio_X509(memory, certificate), "encode a certificate");
	return take_text(memory);
}

static const char *
key_pem(EVP_PKEY *key)
{
	BIO *memory = BIO_new(BIO_s_mem());

	check(memory != NULL && PEM_write_bio_PrivateKey(memory, key, NULL, NULL, 0, NULL, NULL),
		  "encode a key");
	return take_text(memory);
}

/* Returns NULL unless the text has the key of this certificate. */
static EVP_PKEY *
parse_key_of(X509 *certificate, const char *text)
{
	BIO *memory = text != NULL ? BIO_new_mem_buf(text, -1) : NULL;
	EVP_PKEY *key = memory != NULL ? PEM_read_bio_PrivateKey(memory, NULL, NULL, "") : NULL;
	bool matches = certificate != NULL && key != NULL && X509_check_private_key(certificate, key);

	BIO_free(memory);
	ERR_clear_error();
	return matches ? key : NULL;
}

X509 *
read_certificate(const char *path)
{
	BIO *file = BIO_new_file(path, "r");
	X509 *certificate = file != NULL ? PEM_read_bio_X509(file, NULL, NULL, "") : NULL;

	BIO_free(file);
	ERR_clear_error();
	return certificate;
}

Certificates *
parse_certificates(const char *text)
{
	Certificates *all = sk_X509_new_null();
	BIO *memory = text != NULL ? BIO_new_mem_buf(text, -1) : NULL;

	for (X509 *next; memory != NULL && (next = PEM_read_bio_X509(memory, NULL, NULL, "")) != NULL;)
		sk_X509_push(all, next);
	BIO_free(memory);
	ERR_clear_error();
	return all;
}

static const char *
certificates_pem(const Certificates *all, int first)
{
	Buffer text = {0};

	for (int i = first; i < sk_X509_num(all); i++)
		append(&text, "%s", certificate_pem(sk_X509_value(all, i)));
	return contents(&text);
}

/* OpenSSL ends a chain only at a certificate that is signed by itself, or is marked like this. */
const char *
trusted_pem(X509 *certificate)
{
	BIO *memory = BIO_new(BIO_s_mem());
	X509 *copy = X509_dup(certificate);

	check(memory != NULL && copy != NULL &&
			  X509_add1_trust_object(copy, OBJ_nid2obj(NID_server_auth)) &&
			  PEM_write_bio_X509_AUX(memory, copy),
		  "encode a certificate");
	return take_text(memory);
}

Authority
stored_authority(void)
{
	const char *text = read_file(AUTHORITY_KEY_FILE);
	Certificates *trusted = parse_certificates(read_file(AUTHORITY_CERTIFICATE_FILE));

	for (int i = 0; i < sk_X509_num(trusted); i++)
	{
		X509 *certificate = sk_X509_value(trusted, i);
		Authority authority = {parse_key_of(certificate, text), certificate,
							   parse_certificates(text)};

		if (sk_X509_num(authority.chain) == 0)
			sk_X509_push(authority.chain, certificate);
		if (authority.key != NULL)
			return authority;
	}
	return (Authority){0};
}

X509 *
read_authority(void)
{
	return stored_authority().certificate;
}

const char *
authority_key_file(Authority authority)
{
	return format("%s%s", key_pem(authority.key),
				  sk_X509_num(authority.chain) > 1 ? certificates_pem(authority.chain, 0) : "");
}

/* ---- issuing ---- */

static X509 *
begin_certificate(const char *common_name, EVP_PKEY *key, long lifetime)
{
	X509 *certificate = X509_new();
	BIGNUM *serial = BN_new();

	check(certificate != NULL && serial != NULL && X509_set_version(certificate, 2) &&
			  BN_rand(serial, 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
			  BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) &&
			  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
										 (const unsigned char *) common_name, -1, -1, 0) &&
			  X509_gmtime_adj(X509_getm_notBefore(certificate), -BACKDATING) &&
			  X509_gmtime_adj(X509_getm_notAfter(certificate), lifetime) &&
			  X509_set_pubkey(certificate, key),
		  "create a certificate");
	BN_free(serial);
	return certificate;
}

static void
add_extension(X509 *certificate, X509 *issuer, int nid, const char *value)
{
	X509V3_CTX context = {0};
	X509_EXTENSION *extension;

	X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
	extension = X509V3_EXT_nconf_nid(NULL, &context, nid, value);
	check(extension != NULL && X509_add_ext(certificate, extension, -1), "create a certificate");
	X509_EXTENSION_free(extension);
}

static void
sign(X509 *certificate, X509 *issuer, EVP_PKEY *issuer_key)
{
	add_extension(certificate, issuer, NID_subject_key_identifier, "hash");
	if (issuer != certificate)
		add_extension(certificate, issuer, NID_authority_key_identifier, "keyid");
	check(X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) &&
			  X509_sign(certificate, issuer_key, EVP_sha256()) > 0,
		  "sign a certificate");
}

/* Without a signer, it signs itself. */
static X509 *
authority_certificate(const char *name, EVP_PKEY *key, const Authority *signer)
{
	X509 *certificate = begin_certificate(name, key, AUTHORITY_LIFETIME);

	add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE");
	add_extension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign");
	sign(certificate, signer != NULL ? signer->certificate : certificate,
		 signer != NULL ? signer->key : key);
	return certificate;
}

static const char *
name_of(X509 *certificate)
{
	const X509_NAME *subject = X509_get_subject_name(certificate);
	const X509_NAME_ENTRY *entry = X509_NAME_get_entry(subject, 0);
	const ASN1_STRING *name = entry != NULL ? X509_NAME_ENTRY_get_data(entry) : NULL;

	return name != NULL ? format("%.*s", ASN1_STRING_length(name), ASN1_STRING_get0_data(name))
						: "";
}

Authority
successor_of(Authority authority, EVP_PKEY *key)
{
	const char *name = name_of(authority.certificate);
	Authority next = {key != NULL ? key : generate_key(), NULL, sk_X509_dup(authority.chain)};

	if (sk_X509_num(next.chain) >= LONGEST_CHAIN)
		next.chain = parse_certificates(certificate_pem(authority.certificate));
	next.certificate = authority_certificate(name, next.key, NULL);
	sk_X509_unshift(next.chain, authority_certificate(name, next.key, &authority));
	return next;
}

const char *
trusting_only(X509 *authority, const char *trusted)
{
	Certificates *all = parse_certificates(trusted);

	for (int i = sk_X509_num(all) - 1; i >= 0; i--)
	{
		if (X509_subject_name_cmp(sk_X509_value(all, i), authority) == 0)
			(void) sk_X509_delete(all, i);
	}
	sk_X509_unshift(all, authority);
	return certificates_pem(all, 0);
}

void
store_authority(X509 *certificate, const char *key)
{
	X509 *link = sk_X509_value(parse_certificates(key), 0);
	EVP_PKEY *parsed = parse_key_of(link != NULL ? link : certificate, key);

	if (parsed == NULL)
		fail(EXIT_ERROR, NULL, "Run \"paxosctl doctor\" on the member that issued the token.",
			 "the key of the certificate authority does not match its certificate");
	if (link != NULL)
		certificate = authority_certificate(name_of(link), parsed, NULL);
	create_own_directory();
	remove_file(DUE_FILE);
	write_file(AUTHORITY_KEY_FILE, key);
	write_file(AUTHORITY_CERTIFICATE_FILE, certificate_pem(certificate));
}

void
store_authority_of(const Certificates *presented, EVP_PKEY *key)
{
	store_authority(NULL, format("%s%s", key_pem(key), certificates_pem(presented, 1)));
}

/* The ids differ, so that a client can trust several clusters. */
static void
store_new_authority(EVP_PKEY *key, const char *id)
{
	store_authority(authority_certificate(format("paxos_ext authority %s", id), key, NULL),
					key_pem(key));
}

void
create_authority(void)
{
	unsigned char id[AUTHORITY_ID_LENGTH];

	random_bytes(id, sizeof(id));
	store_new_authority(generate_key(), hex(id, sizeof(id)));
}

/* Every node must get the same key from a secret, in every release: nothing here can ever change. */
EVP_PKEY *
key_from_secret(const char *secret)
{
	static const unsigned char salt[] = "paxos_ext authority";

	/* An ECPrivateKey of RFC 5915 in DER, before and after its 32 bytes.  The curve is P-256. */
	static const unsigned char head[] = {0x30, 0x31, 0x02, 0x01, 0x01, 0x04, 0x20};
	static const unsigned char tail[] = {0xa0, 0x0a, 0x06, 0x08, 0x2a, 0x86,
										 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
	unsigned char number[32];
	Buffer der = {0};
	const unsigned char *next;
	EVP_PKEY *key;

	check(PKCS5_PBKDF2_HMAC(secret, (int) strlen(secret), salt, sizeof(salt) - 1, SECRET_ITERATIONS,
							EVP_sha256(), sizeof(number), number),
		  "derive a key");
	number[0] &= 0x7f; /* below the order of the curve */
	append_bytes(&der, head, sizeof(head));
	append_bytes(&der, number, sizeof(number));
	append_bytes(&der, tail, sizeof(tail));
	next = (const unsigned char *) der.data;
	key = d2i_PrivateKey(EVP_PKEY_EC, NULL, &next, (long) der.length);
	check(key != NULL, "derive a key");
	return key;
}

const char *
authority_id(EVP_PKEY *key)
{
	unsigned char digest[SHA256_DIGEST_LENGTH];
	unsigned char *public_key = NULL;
	int length = i2d_PUBKEY(key, &public_key);

	check(length > 0, "encode a key");
	SHA256(public_key, length, digest);
	OPENSSL_free(public_key);
	return hex(digest, AUTHORITY_ID_LENGTH);
}

/* Certificates with the same key and name are one authority to whoever verifies a chain. */
void
create_authority_with_key(EVP_PKEY *key)
{
	store_new_authority(key, authority_id(key));
}

bool
is_signed_with(X509 *certificate, EVP_PKEY *key)
{
	bool is_signed = certificate != NULL && X509_verify(certificate, key) == 1;

	ERR_clear_error();
	return is_signed;
}

static const char *
alternative_name(const char *host)
{
	return format("%s:%s", is_ip_address(host) ? "IP" : "DNS", host);
}

/* The variable is read here, so that "renew" in a container keeps these names. */
static const char *
alternative_names(const char *host)
{
	Buffer names = {0};

	append(&names, "%s", alternative_name(host));
	for (const Address *a = addresses_in_variable("PAXOS_SERVICE_NAMES"); a->host != NULL; a++)
		append_item(&names, ",", alternative_name(a->host));
	return names.data;
}

/* The file includes the chain, which is also how a joining server gets the authority's certificate. */
static const char *
node_file(Authority authority, X509_EXTENSION *names, long lifetime)
{
	EVP_PKEY *key = generate_key();
	X509 *certificate = begin_certificate(NODE_ROLE, key, lifetime);

	check(authority.key != NULL, "read the certificate authority");
	add_extension(certificate, authority.certificate, NID_basic_constraints, "critical,CA:FALSE");
	add_extension(certificate, authority.certificate, NID_key_usage, "critical,digitalSignature");
	add_extension(certificate, authority.certificate, NID_ext_key_usage, "serverAuth,clientAuth");
	check(names != NULL && X509_add_ext(certificate, names, -1), "create a certificate");
	sign(certificate, authority.certificate, authority.key);
	return format("%s%s%s", certificate_pem(certificate), certificates_pem(authority.chain, 0),
				  key_pem(key));
}

void
issue_node_certificate(const char *host)
{
	X509_EXTENSION *names =
		X509V3_EXT_nconf_nid(NULL, NULL, NID_subject_alt_name, alternative_names(host));

	write_file(NODE_FILE, node_file(stored_authority(), names, options.valid_for));
}

const char *
node_file_like(X509 *former, Authority authority)
{
	int days;
	int seconds;

	check(ASN1_TIME_diff(&days, &seconds, X509_get0_notBefore(former), X509_get0_notAfter(former)),
		  "read the lifetime of a certificate");
	return node_file(authority,
					 X509_get_ext(former, X509_get_ext_by_NID(former, NID_subject_alt_name, -1)),
					 days * SECONDS_PER_DAY + seconds - BACKDATING);
}

/* ---- inspecting ---- */

bool
node_certificate_fits(const char *host)
{
	X509 *authority = read_authority();
	X509 *node = read_certificate(NODE_FILE);
	bool fits = authority != NULL && parse_key_of(node, read_file(NODE_FILE)) != NULL &&
				X509_verify(node, X509_get0_pubkey(authority)) == 1 && days_left(node) > 0 &&
				(is_ip_address(host) ? X509_check_ip_asc(node, host, 0)
									 : X509_check_host(node, host, 0, 0, NULL)) == 1;

	ERR_clear_error();
	return fits;
}

Fingerprint
fingerprint_of(const X509 *certificate)
{
	Fingerprint fingerprint;

	check(X509_digest(certificate, EVP_sha256(), fingerprint.bytes, NULL), "hash a certificate");
	return fingerprint;
}

X509 *
with_fingerprint(const Certificates *all, const Fingerprint *fingerprint)
{
	for (int i = 0; i < sk_X509_num(all); i++)
	{
		Fingerprint actual = fingerprint_of(sk_X509_value(all, i));

		if (memcmp(actual.bytes, fingerprint->bytes, sizeof(actual.bytes)) == 0)
			return sk_X509_value(all, i);
	}
	return NULL;
}

int
position_of_key(const Certificates *all, EVP_PKEY *key)
{
	int i = key != NULL ? sk_X509_num(all) - 1 : -1;

	while (i >= 0 && !X509_check_private_key(sk_X509_value(all, i), key))
		i--;
	ERR_clear_error();
	return i;
}

double
days_left(const X509 *certificate)
{
	int days;
	int seconds;

	check(ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(certificate)),
		  "read the expiry date of a certificate");
	return days + (double) seconds / SECONDS_PER_DAY;
}

const char *
expiry_date(const X509 *certificate)
{
	struct tm date;

	check(ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &date),
		  "read the expiry date of a certificate");
	return format("%04d-%02d-%02d", date.tm_year + 1900, date.tm_mon + 1, date.tm_mday);
}
