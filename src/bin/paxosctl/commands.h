/*
 * commands.h
 *	  The commands.  Each one either returns, which means success, or exits.
 */
#ifndef PAXOSCTL_COMMANDS_H
#define PAXOSCTL_COMMANDS_H

extern void command_activity(void);
extern void command_config(void);
extern void command_doctor(void);
extern void command_drain(void);
extern void command_init(void);
extern void command_invite(void);
extern void command_join(void);
extern void command_leave(void);
extern void command_open(void);
extern void command_probe(void);
extern void command_recover(void);
extern void command_rejoin(void);
extern void command_rekey(void);
extern void command_remove(void);
extern void command_renew(void);
extern void command_replace(void);
extern void command_replicate(void);
extern void command_restart(void);
extern void command_run(void);
extern void command_status(void);
extern void command_transfer(void);
extern void command_undrain(void);

#endif /* PAXOSCTL_COMMANDS_H */
