/*
 * text.c
 *	  Strings: formatting, and quoting for each language that paxosctl writes.
 *
 * Strings are never freed.  A command is short-lived, and "status --watch" runs each round in a
 * process of its own.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <openssl/pkcs12.h>

#include "text.h"

static _Noreturn void
out_of_memory(void)
{
	fputs("paxosctl: error: out of memory\n", stderr);
	exit(EXIT_FAILURE);
}

void
append_bytes(Buffer *buffer, const void *bytes, size_t length)
{
	char *data = realloc(buffer->data, buffer->length + length + 1);

	if (data == NULL)
		out_of_memory();
	memcpy(data + buffer->length, bytes, length);
	buffer->data = data;
	buffer->length += length;
	data[buffer->length] = '\0';
}

char *
vformat(const char *fmt, va_list args)
{
	char *text;

	if (vasprintf(&text, fmt, args) < 0)
		out_of_memory();
	return text;
}

char *
format(const char *fmt, ...)
{
	va_list args;
	char *text;

	va_start(args, fmt);
	text = vformat(fmt, args);
	va_end(args);
	return text;
}

void
append(Buffer *buffer, const char *fmt, ...)
{
	va_list args;
	char *text;

	va_start(args, fmt);
	text = vformat(fmt, args);
	va_end(args);
	append_bytes(buffer, text, strlen(text));
	free(text);
}

void
append_item(Buffer *buffer, const char *separator, const char *item)
{
	append(buffer, "%s%s", buffer->length > 0 ? separator : "", item);
}

const char *
contents(const Buffer *buffer)
{
	return buffer->data != NULL ? buffer->data : "";
}

char *
trimmed(const char *text)
{
	size_t length;

	while (isspace((unsigned char) *text))
		text++;
	length = strlen(text);
	while (length > 0 && isspace((unsigned char) text[length - 1]))
		length--;
	return format("%.*s", (int) length, text);
}

/* Windows PowerShell writes UTF-16, with a byte order mark. */
static char *
as_utf8(Buffer bytes)
{
	char *big_endian = bytes.data;

	if (starts_with(bytes.data, "\xff\xfe"))
	{
		big_endian = format("%*s", (int) bytes.length, "");
		swab(bytes.data, big_endian, (ssize_t) bytes.length);
	}
	if (starts_with(big_endian, "\xfe\xff"))
		return OPENSSL_uni2utf8((unsigned char *) big_endian, (int) bytes.length);
	return strlen(bytes.data) == bytes.length ? format("%s", bytes.data) : NULL;
}

char *
saved_text(Buffer bytes)
{
	char *text = as_utf8(bytes);
	Buffer lines = {0};

	while (starts_with(text, BYTE_ORDER_MARK))
		text += strlen(BYTE_ORDER_MARK);
	if (text == NULL)
		return NULL;
	for (const char *line; (line = strsep(&text, "\r\n")) != NULL;)
	{
		if (line[0] != '\0')
			append_item(&lines, "\n", line);
	}
	return format("%s", contents(&lines));
}

/* Control characters become spaces, so that a remote server cannot steer the terminal. */
char *
one_line(const char *text)
{
	char *line = trimmed(text);
	char *to = line;

	for (const char *c = line; *c != '\0'; c++)
	{
		if (!iscntrl((unsigned char) *c))
			*to++ = *c;
		else if (to > line && to[-1] != ' ')
			*to++ = ' ';
	}
	*to = '\0';
	return line;
}

char *
lower_case(const char *text)
{
	char *lower = format("%s", text);

	for (char *c = lower; *c != '\0'; c++)
		*c = (char) tolower((unsigned char) *c);
	return lower;
}

char *
hex(const unsigned char *bytes, size_t length)
{
	Buffer text = {0};

	for (size_t i = 0; i < length; i++)
		append(&text, "%02x", bytes[i]);
	return text.data;
}

const char *
plural(long n)
{
	return n == 1 ? "" : "s";
}

bool
equal(const char *a, const char *b)
{
	return a != NULL && b != NULL && strcmp(a, b) == 0;
}

bool
equal_ignoring_case(const char *a, const char *b)
{
	return a != NULL && b != NULL && strcasecmp(a, b) == 0;
}

bool
starts_with(const char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

bool
is_number(const char *text)
{
	return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0';
}

bool
ends_with(const char *text, const char *suffix)
{
	return text != NULL && strlen(text) >= strlen(suffix) &&
		   equal(text + strlen(text) - strlen(suffix), suffix);
}

/* Encloses the text in 'quote', and writes a quote or a backslash inside it as given. */
static char *
enclose(const char *text, char quote, const char *for_quote, const char *for_backslash)
{
	Buffer quoted = {0};

	append_bytes(&quoted, &quote, 1);
	for (const char *c = text; *c != '\0'; c++)
	{
		if (*c == quote || *c == '\\')
			append(&quoted, "%s", *c == quote ? for_quote : for_backslash);
		else
			append_bytes(&quoted, c, 1);
	}
	append_bytes(&quoted, &quote, 1);
	return quoted.data;
}

/* Has it only characters that need no quotes in a shell or a connection string? */
static bool
is_plain(const char *text)
{
	for (const char *c = text; *c != '\0'; c++)
	{
		if (!isalnum((unsigned char) *c) && strchr("_-./:", *c) == NULL)
			return false;
	}
	return text[0] != '\0';
}

char *
quote_name(const char *name)
{
	return enclose(name, '"', "\"\"", "\\");
}

/* Every connection sets standard_conforming_strings (database.c). */
char *
quote_literal(const char *value)
{
	return enclose(value, '\'', "''", "\\");
}

char *
quote_setting(const char *value)
{
	return enclose(value, '\'', "''", "\\\\");
}

char *
quote_conninfo(const char *value)
{
	return is_plain(value) ? format("%s", value) : enclose(value, '\'', "\\'", "\\\\");
}

char *
quote_shell(const char *word)
{
	return is_plain(word) ? format("%s", word) : enclose(word, '\'', "'\\''", "\\");
}

const char *
quote_json(const char *value)
{
	Buffer quoted = {0};

	if (value == NULL)
		return "null";
	append(&quoted, "\"");
	for (const char *c = value; *c != '\0'; c++)
	{
		if (iscntrl((unsigned char) *c))
			append(&quoted, "\\u%04x", *c);
		else
			append(&quoted, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c);
	}
	append(&quoted, "\"");
	return quoted.data;
}

const char *
json_bool(bool value)
{
	return value ? "true" : "false";
}
