package PaxosRoles;

=pod

roles_of(node): the node's roles with their verifiers, memberships and settings, and the owner and
privileges of the database, as lines of text.  Roles whose names contain "local" are left out.

same_roles(name, node, others): a test that the others have the roles of the node.  A witness gets them
a moment later, so it waits.

=cut

use strict;
use warnings;
use Exporter 'import';
use PaxosCluster;
use Test::More;

our @EXPORT = qw(roles_of same_roles);

my $ROLES = <<'END';
SET paxos.read_consistency = local;
SELECT line FROM (
  SELECT concat_ws(' ', 'role', to_jsonb(r) - 'oid', shobj_description(oid, 'pg_authid')) FROM pg_authid r WHERE oid >= 16384
  UNION ALL SELECT concat_ws(' ', 'grant', roleid::regrole, member::regrole, grantor::regrole, to_jsonb(m) - '{oid,roleid,member,grantor}'::text[])
    FROM pg_auth_members m
  UNION ALL SELECT concat_ws(' ', 'set', setdatabase <> 0, setrole::regrole, entries)
    FROM pg_db_role_setting, array_remove(array_remove(setconfig, 'paxos.closed=on'), 'session_preload_libraries=paxos_ext') entries
    WHERE entries <> '{}'
  UNION ALL SELECT concat_ws(' ', 'database', datdba::regrole, item) FROM pg_database, unnest(coalesce(datacl, acldefault('d', datdba))) item
    WHERE datname = current_database()
  UNION ALL SELECT concat_ws(' ', 'depends', classid::regclass, refobjid::regrole, deptype) FROM pg_shdepend WHERE dbid = 0
  UNION ALL SELECT concat_ws(' ', 'replicated', r) FROM paxos.replicated_role r
) lines (line) WHERE line !~ 'local' ORDER BY line
END

sub roles_of { my ($node) = @_; return $node->sql($ROLES); }

sub same_roles
{
	my ($name, $node, @others) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $wanted = roles_of($node);
	for my $other (@others)
	{
		my $got;
		eval { PaxosCluster::poll('the same roles', sub { return ($got = roles_of($other)) eq $wanted; }, 60); };
		is_deeply([ split /\n/, $got ], [ split /\n/, $wanted ], "$name: node " . $other->id);
	}
	return;
}

1;
