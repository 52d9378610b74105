/*
 * flag.h
 *	  Sets a flag for the duration of a statement, and restores it after an error, too.
 */
#ifndef PAXOS_BASE_FLAG_H
#define PAXOS_BASE_FLAG_H

#define PAXOS_WITH_FLAG(flag, value, statement) \
	do                                          \
	{                                           \
		bool flag_before = (flag);              \
                                                \
		(flag) = (value);                       \
		PG_TRY();                               \
		{                                       \
			statement;                          \
		}                                       \
		PG_FINALLY();                           \
		{                                       \
			(flag) = flag_before;               \
		}                                       \
		PG_END_TRY();                           \
	} while (0)

#endif /* PAXOS_BASE_FLAG_H */
