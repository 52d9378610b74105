/*
 * once.h
 *	  Executes a statement the first time a process comes to it.
 */
#ifndef PAXOS_BASE_ONCE_H
#define PAXOS_BASE_ONCE_H

/* If it raises an error, it is executed again the next time. */
#define PAXOS_ONCE(statement)          \
	do                                 \
	{                                  \
		static bool once_done = false; \
                                       \
		if (!once_done)                \
		{                              \
			statement;                 \
			once_done = true;          \
		}                              \
	} while (0)

#endif /* PAXOS_BASE_ONCE_H */
