/*
 * compress.c
 *	  Large commands, compressed once where they are issued: they travel so, stand so in every log,
 *	  and parts of write sets are kept so (replicated/parts.c).
 *
 * Owns: which commands are worth it, and how a packed one looks.  Not its business: the compression
 * itself (liblz4), and what a command says (command/command.c, whose decoder unpacks).
 *
 *	packed:	u8 version | u8 PACKED in the place of the kind | u32 bytes of the command
 *			| the command as it was, as a block of LZ4
 *
 * Its version is always 3.  What is packed is no packed command itself.  A
 * limit on a command's size counts its bytes before they are packed: whoever applies it has to hold
 * those.
 *
 * No state.
 */
#include "postgres.h"

#include <lz4.h>

#include "base/settings.h"
#include "base/version.h"
#include "command/compress.h"
#include "core/px_base.h"

#define PACKED 0x80
#define HEADER_BYTES (1 + 1 + 4)

/*
 * A page: up to that a log entry stays in its row (src/sql/10-schema.sql), and compressing costs more
 * than the bytes that it saves.
 */
#define MIN_BYTES 8192

const char *
paxos_command_pack(const char *bytes, Size *len)
{
	/* an eighth less, or it is not worth reading */
	Size room = *len - *len / 8;
	uint8 *packed;
	int n;

	if (paxos_compression == PAXOS_COMPRESSION_OFF || *len < MIN_BYTES ||
		*len > PX_MAX_COMMAND_BYTES || paxos_command_is_packed(bytes, *len))
		return bytes;
	packed = palloc(room);
	n = LZ4_compress_default(bytes, (char *) packed + HEADER_BYTES, (int) *len,
							 (int) (room - HEADER_BYTES));
	if (n <= 0)
	{
		pfree(packed);
		return bytes;
	}
	packed[0] = PAXOS_VERSION_PACKED;
	packed[1] = PACKED;
	for (int i = 0; i < 4; i++)
		packed[2 + i] = (uint8) (*len >> (8 * i));
	*len = HEADER_BYTES + n;
	return (const char *) packed;
}

bool
paxos_command_is_packed(const char *bytes, Size len)
{
	return len >= HEADER_BYTES && (uint8) bytes[0] >= PAXOS_VERSION_PACKED &&
		   (uint8) bytes[1] == PACKED;
}

char *
paxos_command_unpack(const char *bytes, Size *len)
{
	const uint8 *packed = (const uint8 *) bytes;
	Size n = 0;
	char *command;

	for (int i = 3; i >= 0; i--)
		n = n << 8 | packed[2 + i];
	if (n == 0 || n > PX_MAX_COMMAND_BYTES)
		return NULL;
	command = palloc(n);
	if (LZ4_decompress_safe(bytes + HEADER_BYTES, command, (int) (*len - HEADER_BYTES), (int) n) !=
			(int) n ||
		paxos_command_is_packed(command, n))
	{
		pfree(command);
		return NULL;
	}
	*len = n;
	return command;
}
