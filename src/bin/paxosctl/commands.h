/*
 * commands.h
 *	  The commands.  Each one either returns, which means success, or exits.
 */
#ifndef PAXOSCTL_COMMANDS_H
#define PAXOSCTL_COMMANDS_H

extern void command_doctor(void);
extern void command_init(void);
extern void command_invite(void);
extern void command_join(void);
extern void command_remove(void);
extern void command_renew(void);
extern void command_replace(void);
extern void command_status(void);
extern void command_transfer(void);

#endif /* PAXOSCTL_COMMANDS_H */
