# docs/reference.md and docs/settings.md beside the catalogs of a running server: every
# function, view, column and setting is there as it is, and none that does not exist.  And the
# examples of reference.md are carried out, in their order, on the servers that they name.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my $docs = "$FindBin::RealBin/../../../docs";
my $page = PaxosCluster::Node::slurp("$docs/reference.md");
my $c = PaxosCluster->new(nodes => 3, form => 0, database => 'app', conf => 'paxos.max_databases = 1');
my %server = map { ("db$_->{number}" => $_) } $c->nodes;
my $n = $c->node(1);

# ---- what the page says --------------------------------------------------------------------
# Sections by their headings, each with what stands in it up to the next one; and the part that
# a section is in.
my (%section, %part);
{
	my ($part, $name) = ('', '');
	for (split /\n/, $page)
	{
		if (/^## (.*)/) { $part = $name = $1; next }
		if (/^###+ (.*)/) { $part{$1} = $part; $name = $1; next }
		$section{$name} .= "$_\n";
	}
}

# Rows "| `name`, ... | type | ..." of a section.
sub columns
{
	my ($text) = @_;
	my @columns;
	for (split /\n/, $text // '')
	{
		my ($names, $type) = /^\| (`[^|]*) \| ([^|]*) \|/ or next;
		push @columns, map { "$_ $type" } $names =~ /`(\w+)`/g;
	}
	return join "\n", @columns;
}

# ---- what there is -------------------------------------------------------------------------
# The functions for users, written as the page writes them.
my $members = "pg_depend d WHERE d.refclassid = 'pg_extension'::regclass AND d.refobjid = (SELECT oid FROM pg_extension WHERE extname = 'paxos_ext') AND d.deptype = 'e' AND d.classid";
my %function;
for (split /\n/, $n->sql(<<~"END"))
	SELECT p.proname, has_function_privilege('public', p.oid, 'execute'), p.prokind,
	    format('%s(%s)', p.proname, (SELECT string_agg(concat_ws(' ', p.proargnames[i], format_type(p.proargtypes[i - 1], NULL),
	        'DEFAULT ' || split_part(pg_get_function_arg_default(p.oid, i), '::', 1)), ', ' ORDER BY i) FROM generate_series(1, p.pronargs) i)),
	    lower(pg_get_function_result(p.oid)),
	    (SELECT string_agg(p.proargnames[i] || ' ' || format_type(p.proallargtypes[i], NULL), ',' ORDER BY i)
	     FROM generate_subscripts(p.proargmodes, 1) i WHERE p.proargmodes[i] = 'o')
	FROM pg_proc p WHERE p.pronamespace = 'public'::regnamespace AND p.oid IN (SELECT d.objid FROM $members = 'pg_proc'::regclass)
	    AND NOT (p.proargnames[1] IN ('member', 'node') AND p.proargtypes[0] = 'int'::regtype) IS TRUE    -- described with the form that takes text
	    AND NOT (p.proname IN ('paxos_kv_put', 'paxos_kv_cas') AND p.proargtypes[0] = 'text'::regtype)    -- and with the longer one
	END
{
	my ($name, $everybody, $kind, $call, $result, $out) = split /\|/;
	$function{$name} = { everybody => $everybody eq 't', says => "`$call" . ($kind eq 'p' ? '`, a procedure' : " → $result`"), columns => join("\n", split /,/, $out // '') };
}

is(join("\n", sort grep { /^paxos_(?!result$)\w+$/ } keys %part), join("\n", sort keys %function), 'reference.md has a section for every function, and for no other');
for my $name (sort keys %function)
{
	my $f = $function{$name};
	my ($says) = ($section{$name} // '') =~ /^(`\Q$name\E\(.*)$/m;
	is($says, $f->{says}, "$name: how it is called");
	is(columns($section{$name}), $f->{columns}, "$name: what it returns") if $f->{columns};
	is(($part{$name} // '') ne 'Administration', $f->{everybody}, "$name: who may call it");
}

# Views, and tables that everybody may read, with their columns; and the type of results.
my %relation;
for (split /\n/, $n->sql(<<~"END"))
	SELECT c.relname, c.relkind IN ('v', 'c') OR c.relname IN ('kv', 'kv_expiry', 'replicated_role', 'tables'), string_agg(a.attname || ' ' || format_type(a.atttypid, a.atttypmod), ',' ORDER BY a.attnum)
	FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0
	WHERE c.oid IN (SELECT d.objid FROM $members = 'pg_class'::regclass) OR c.reltype = 'paxos_result'::regtype GROUP BY c.oid
	END
{
	my ($name, $users, $columns) = split /\|/;
	$relation{$name} = { users => $users eq 't', columns => join("\n", split /,/, $columns) };
}
my %heading = (paxos_result => 'paxos_result', kv => 'Keys and values');
for my $name (sort grep { $relation{$_}{users} } keys %relation)
{
	$relation{$name}{columns} =~ s/^datid .*^backend_type text\n//ms if $name eq 'stat_activity';    # PostgreSQL describes its own
	$relation{$name}{columns} =~ s/\n\Q$relation{databases}{columns}\E$// if $name eq 'cluster_databases';
	is(columns($section{ $heading{$name} // "paxos.$name" }), $relation{$name}{columns}, "$name: its columns");
}
is(join("\n", grep { !$relation{s/^paxos\.//r} } grep { /^paxos\./ } keys %part), '', 'no view is there that does not exist');

# ---- settings ------------------------------------------------------------------------------
my $settings = PaxosCluster::Node::slurp("$docs/settings.md");
my %described = map { /^\| `(paxos\.\w+)` \| ([^|]*?) ?\| ([^|]*?) ?\| (\w+) \|/ ? ($1 => "$2, $3, $4") : () } split /\n/, $settings;

# A value as people write it: in the largest unit that needs no fraction.
sub amount
{
	my ($value, $unit) = @_;
	my @units = $unit eq 'kB' || $unit eq 'MB' ? ([ kB => 1024 ], [ MB => 1024 ], [ GB => 1024 ], [ TB => 1024 ])
	  : $unit ? ([ ms => 1000 ], [ s => 60 ], [ min => 60 ], [ h => 24 ], [ d => 1e9 ]) : return $value;
	return 1000 * $value . 'us' if $unit eq 'ms' && $value != int $value;
	shift @units while $units[0][0] ne $unit;
	while (@units > 1 && $value && $value % $units[0][1] == 0) { $value /= $units[0][1]; shift @units; }
	return $value ? "$value$units[0][0]" : 0;
}
my %change = (postmaster => 'restart', sighup => 'reload', superuser => 'superuser', user => 'session');
my %setting;
for (split /\n/, $n->sql("SELECT name, boot_val, unit, min_val, max_val, array_to_string(enumvals, ', '), context, vartype FROM pg_settings WHERE name LIKE 'paxos.%'"))
{
	my ($name, $default, $unit, $min, $max, $words, $context, $type) = split /\|/;
	my $range = $type eq 'bool' ? 'off, on' : $type eq 'enum' ? $words : $type eq 'string' ? ''
	  : $max == 2**31 - 1 ? amount($min, $unit) . ' and up' : amount($min, $unit) . ' to ' . amount($max, $unit);
	$setting{$name} = join ', ', amount($default, $unit), $range, $change{$context};
}
is(join("\n", sort keys %described), join("\n", sort keys %setting), 'settings.md has every setting, and no other');
is($described{$_}, $setting{$_}, "$_: default, range and how it is changed") for sort keys %setting;

# ---- the examples --------------------------------------------------------------------------
my @examples;
for my $block ($page =~ /^```sql\n(.*?)^```/msg)
{
	push @examples, { sql => $1, on => $2 // 'db1' } while $block =~ /\G(.*?;)(?:[ \t]*--(?: on (db\d)\b)?[^\n]*)?\n/gs;
}
cmp_ok(scalar(@examples), '>=', scalar(keys %function), 'there are ' . @examples . ' examples');
for my $name (sort keys %function) { ok((grep { $_->{sql} =~ /\b\Q$name\E\(/ } @examples), "one of them calls $name()"); }

# Every view can be read, although the page has no example of that.
unshift @examples, map { +{ sql => "SELECT * FROM $_", on => 'db1' } } sort grep { /^paxos\./ } keys %part;

# What an example says has happened before it.
my $copied = sub {
	my ($db3) = $server{db3};
	$db3->stop;
	system('cp', '-a', $db3->datadir, $db3->datadir . '.new') == 0 or die;
	rename $db3->datadir, $db3->datadir . '.old' or die;
	rename $db3->datadir . '.new', $db3->datadir or die;
	$db3->start;
	$db3->poll_sql("SELECT state = 'fenced' FROM paxos.status");
};
my $fresh = sub {
	my $db4 = $server{db4} = $c->add_server;
	$db4->start;
	$db4->sql("CREATE DATABASE app", database => 'postgres');
	$db4->create_extension;
};
my $votes = sub { $server{db4}->poll_sql("SELECT bool_and(voter) FROM paxos.members WHERE self") };
my $removed = sub {
	$fresh->();
	$server{db1}->sql("SELECT paxos_add_member('" . $server{db4}->member_conninfo . "', 'leaving')");
	$votes->();
	$server{db1}->sql("SELECT paxos_remove_member('leaving')");
	$server{db4}->poll_sql("SELECT state = 'removed' FROM paxos.status");
};
my @before = (
	[ qr/paxos_detach_database/ => $removed ],
	[ qr/paxos_add_member/ => $fresh ],
	[ qr/paxos_demote_member/ => $votes ],
	[ qr/CALL paxos_rejoin/ => sub { $server{db4}->poll_sql("SELECT state = 'removed' FROM paxos.status") } ],
	[ qr/paxos_remove_member\('5/ => $votes ],
	[ qr/paxos_leave_cluster/ => sub { $server{db4}->poll_sql("SELECT state = 'removed' FROM paxos.status") } ],
	[ qr/paxos_trust_node/ => $copied ],
	[ qr/paxos_add_database/ => sub { $server{db1}->sql('SET paxos.ddl = tables; CREATE DATABASE wiki') } ],
	[ qr/accept_loss/ => sub { $_->kill9 for @server{qw(db2 db3)} } ]);

my ($forms) = grep { $_->{sql} =~ /paxos_create_cluster/ } @examples;
for my $e ($forms, grep { $_ != $forms } @examples)
{
	for (@before) { $_->[1]->() if $e->{sql} =~ $_->[0]; }
	my $sql = $e->{sql} =~ s/host=(db\d)\.example\.org/host=127.0.0.1 port=$server{$1}->{port}/gr;
	my $r = $server{ $e->{on} }->try($sql);
	ok($r->{ok}, "$e->{on}: " . $e->{sql} =~ s/\s+/ /gr) or diag $r->{err};
	$c->await_followers if $e == $forms;
}
done_testing;
