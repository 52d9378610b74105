/*
 * crc32c.c
 *	  The checksum of log entries, computed by PostgreSQL, which uses the processor's instructions.
 *
 * It takes the place of core/px_crc32c.c in the server.
 *
 * No state.
 */
#include "postgres.h"

#include "port/pg_crc32c.h"

#include "core/px_value.h"

uint32_t
px_crc32c(uint32_t crc, const void *data, size_t len)
{
	pg_crc32c sum = crc;

	/* FIN_CRC32C() is its own inverse, so it also resumes a finished sum. */
	FIN_CRC32C(sum);
	COMP_CRC32C(sum, data, len);
	FIN_CRC32C(sum);
	return sum;
}
