/*
 * token.c
 *	  The token that "invite" prints and "join" reads.
 *
 * It is "paxos1_" and the base64url encoding of:
 *
 *		32 bytes	SHA-256 of the authority's certificate, or of its link (certificate.c)
 *		 8 bytes	the invitation's id
 *		24 bytes	its password
 *		 2 bytes	the sponsor's port, most significant byte first
 *		strings		the sponsor's host and the database, each with a terminating zero
 *		0-2 bytes	zeros, so that the encoding needs no padding
 *		 4 bytes	the beginning of the SHA-256 of all the above, to detect a bad copy
 *
 * No message may include a token.
 */
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "files.h"
#include "options.h"
#include "report.h"
#include "token.h"

#define PREFIX "paxos1_"
#define ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define CHECKSUM_LENGTH 4
#define MAX_TOKEN_LENGTH 1024
#define FIRST_BYTE_OF_UTF16 0xfe /* or 0xff; UTF-8 has neither */

/* The encoding of the fingerprint and the id takes this many characters.  The secret follows. */
#define PUBLIC_LENGTH 53

static void
translate(char *text, const char *from, const char *to)
{
	for (char *c = text; (c = strpbrk(c, from)) != NULL; c++)
		*c = to[strchr(from, *c) - from];
}

const char *
encode_token(const Token *token)
{
	const unsigned char port[] = {token->sponsor.port >> 8, token->sponsor.port & 0xff};
	unsigned char digest[SHA256_DIGEST_LENGTH];
	Buffer bytes = {0};
	char *text;

	append_bytes(&bytes, token->authority.bytes, sizeof(token->authority.bytes));
	append_bytes(&bytes, token->id, sizeof(token->id));
	append_bytes(&bytes, token->password, sizeof(token->password));
	append_bytes(&bytes, port, sizeof(port));
	append_bytes(&bytes, token->sponsor.host, strlen(token->sponsor.host) + 1);
	append_bytes(&bytes, token->database, strlen(token->database) + 1);
	while ((bytes.length + CHECKSUM_LENGTH) % 3 != 0)
		append_bytes(&bytes, "", 1);
	SHA256((unsigned char *) bytes.data, bytes.length, digest);
	append_bytes(&bytes, digest, CHECKSUM_LENGTH);

	text = format("%*s", (int) (bytes.length / 3 * 4), "");
	EVP_EncodeBlock((unsigned char *) text, (unsigned char *) bytes.data, (int) bytes.length);
	translate(text, "+/", "-_");
	return format(PREFIX "%s", text);
}

static const unsigned char *
take(void *to, const unsigned char *from, size_t length)
{
	memcpy(to, from, length);
	return from + length;
}

static bool
decode_token(char *text, Token *token)
{
	/* Whatever is decoded, zeros follow it, so that the fields and both strings end in here. */
	unsigned char bytes[MAX_TOKEN_LENGTH] = {0};
	unsigned char digest[SHA256_DIGEST_LENGTH];
	const unsigned char *next = bytes;
	int length;

	if (!starts_with(text, PREFIX) || strlen(text) > MAX_TOKEN_LENGTH)
		return false;
	text += strlen(PREFIX);
	translate(text, "-_", "+/");
	length = EVP_DecodeBlock(bytes, (unsigned char *) text, (int) strlen(text)) - CHECKSUM_LENGTH;
	if (length <= 0 || memcmp(SHA256(bytes, length, digest), bytes + length, CHECKSUM_LENGTH) != 0)
		return false;

	next = take(token->authority.bytes, next, sizeof(token->authority.bytes));
	next = take(token->id, next, sizeof(token->id));
	next = take(token->password, next, sizeof(token->password));
	token->sponsor.port = next[0] << 8 | next[1];
	token->sponsor.host = format("%s", (const char *) next + 2);
	token->database = format("%s", (const char *) next + 2 + strlen(token->sponsor.host) + 1);
	return token->sponsor.host[0] != '\0' && token->database[0] != '\0';
}

bool
contains_token(const char *text)
{
	const char *start = text != NULL ? strstr(text, PREFIX) : NULL;

	return start != NULL && strspn(start + strlen(PREFIX), ALPHABET) > PUBLIC_LENGTH;
}

/* A terminal does not echo the token, as with a password.  A pipe may stay open after the token's line. */
static const char *
read_standard_input(void)
{
	char line[MAX_TOKEN_LENGTH + 2];
	const char *text = "";
	struct termios before;
	bool terminal = tcgetattr(STDIN_FILENO, &before) == 0;

	if (terminal)
	{
		struct termios silent = before;

		silent.c_lflag = (silent.c_lflag & ~ECHO) | ECHONL;
		tcsetattr(STDIN_FILENO, TCSANOW, &silent);
		fputs("Token: ", stderr);
	}
	else if (ungetc(getc(stdin), stdin) >= FIRST_BYTE_OF_UTF16)
		return saved_text(read_stream(stdin, "-"));
	while (text != NULL && trimmed(text)[0] == '\0' && fgets(line, sizeof(line), stdin) != NULL)
		text = saved_text((Buffer){line, strlen(line)});
	if (terminal)
		tcsetattr(STDIN_FILENO, TCSANOW, &before);
	return text;
}

static const char *
read_token_file(void)
{
	Buffer bytes = read_bytes(options.token_file);

	if (bytes.data == NULL)
		fail_system("could not open file \"%s\"", options.token_file);
	return saved_text(bytes);
}

Token
read_token(void)
{
	const char *text = options.argument;
	Token token;

	if (text != NULL && options.token_file != NULL)
		fail(EXIT_USAGE, NULL, NULL, "cannot specify both a token and --token-file");
	if (contains_token(text))
		note(
			"paxosctl: warning: a token on the command line can be recorded by the shell and by sudo\n"
			"paxosctl: hint: Next time, omit it, and enter it when you are asked for it.");
	if (options.token_file != NULL)
		text = read_token_file();
	else if (text == NULL || equal(text, "-"))
		text = read_standard_input();
	if (text != NULL && trimmed(text)[0] == '\0')
		fail(
			EXIT_BAD_TOKEN, NULL,
			"Run \"paxosctl invite\" on a member.  Enter the token that it prints, or use --token-file.",
			"no token was given");
	if (text == NULL || !decode_token(trimmed(text), &token))
		fail(EXIT_BAD_TOKEN, NULL,
			 "Copy the whole line that \"paxosctl invite\" prints.  It begins with \"" PREFIX "\".",
			 "the token is incomplete or damaged");
	return token;
}

const char *
invitation_role(const Token *token)
{
	return format(INVITATION_PREFIX "%s", hex(token->id, sizeof(token->id)));
}

const char *
invitation_password(const Token *token)
{
	return hex(token->password, sizeof(token->password));
}

const char *
invitation_digest(const Token *token, const char *text)
{
	unsigned char digest[SHA256_DIGEST_LENGTH];

	if (HMAC(EVP_sha256(), token->password, sizeof(token->password), (const unsigned char *) text,
			 strlen(text), digest, NULL) == NULL)
		fail(EXIT_ERROR, NULL, NULL, "could not compute a digest");
	return hex(digest, sizeof(digest));
}
