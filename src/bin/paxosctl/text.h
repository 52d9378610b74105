/*
 * text.h
 *	  Strings: formatting, and quoting for each language that paxosctl writes.
 */
#ifndef PAXOSCTL_TEXT_H
#define PAXOSCTL_TEXT_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

#define PRINTF_LIKE(f, a) __attribute__((format(printf, f, a)))
#define lengthof(array) ((int) (sizeof(array) / sizeof((array)[0])))

/* A growing string.  Initialize it with {0}. */
typedef struct Buffer
{
	char *data; /* NULL until something is appended */
	size_t length;
} Buffer;

extern void append_bytes(Buffer *buffer, const void *bytes, size_t length);
extern void append(Buffer *buffer, const char *fmt, ...) PRINTF_LIKE(2, 3);
extern void append_item(Buffer *buffer, const char *separator, const char *item);
extern const char *contents(const Buffer *buffer);

extern char *format(const char *fmt, ...) PRINTF_LIKE(1, 2);
extern char *vformat(const char *fmt, va_list args) PRINTF_LIKE(1, 0);
extern char *trimmed(const char *text);
extern char *one_line(const char *text);
extern char *lower_case(const char *text);
extern char *hex(const unsigned char *bytes, size_t length);
extern const char *plural(long n);
extern bool is_number(const char *text);

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/*
 * What a person has put into a file, however it was saved: its lines that are not empty, with "\n" between them, and
 * without a byte order mark.  NULL if it is not text.
 */
extern char *saved_text(Buffer bytes);

/* False if either is NULL. */
extern bool equal(const char *a, const char *b);
extern bool equal_ignoring_case(const char *a, const char *b);
extern bool starts_with(const char *text, const char *prefix);
extern bool ends_with(const char *text, const char *suffix);

/* An identifier of SQL, or a name in pg_hba.conf. */
extern char *quote_name(const char *name);
extern char *quote_literal(const char *value);
extern char *quote_setting(const char *value);
extern char *quote_conninfo(const char *value);
extern char *quote_shell(const char *word);

/* NULL becomes null. */
extern const char *quote_json(const char *value);
extern const char *json_bool(bool value);

#endif /* PAXOSCTL_TEXT_H */
