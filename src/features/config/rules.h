/*
 * rules.h
 *	  The clients' rules in pg_hba.conf, as a shared setting (config/rules.c).
 */
#ifndef PAXOS_CONFIG_RULES_H
#define PAXOS_CONFIG_RULES_H

#define PAXOS_RULES_SETTING "pg_hba"

/* Checks the rules, and puts them in place of the former ones.  NULL removes those.  The caller reloads. */
extern void paxos_set_rules(const char *rules, bool only_check);

#endif /* PAXOS_CONFIG_RULES_H */
