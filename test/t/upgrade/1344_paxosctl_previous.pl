# paxosctl accepts every option of the previous release, and prints each of its JSON fields, as that release's program shows them.
# It also upgrades a cluster of that release with one command on each server.
use strict;
use warnings;
use File::Basename qw(basename);
use FindBin;
use PaxosCtl;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my ($bindir, $libdir, $sharedir) = copy_installation($previous);
my $c = empty_servers(3, builds => [ ($bindir) x 3 ]);
my ($n1, $n2, $n3) = $c->nodes;

sub old { my ($n, $arguments, %opt) = @_; return finish_program(start_program($n, [ "$previous/paxosctl", @$arguments ], %opt)) }

# ---- options ----
like(old($n1, ['--version'])->{out}, qr/ \Q$PaxosCluster::PREVIOUS_EXTENSION\E$/, 'the program of the previous release');
my @commands = (old($n1, ['--help'])->{out} =~ /^Commands:\n(.*?)^$/ms)[0] =~ /^  (\w+)/mg;
cmp_ok(scalar @commands, '>=', 17, 'lists its commands');
for my $command (@commands)
{
	my $help = old($n1, [ $command, '--help' ])->{out};
	my @options;
	while ($help =~ /^  (?:(-\w),)? +(--[\w-]+)(=)?/mg)
	{
		my ($letter, $name, $has_value) = ($1, $2, $3);
		push @options, map { [ $_, !$has_value ? () : $name eq '--max-databases' ? 1 : '1s' ] } $letter // (), $name if $name !~ /^--(?:help|version)$/;
	}

	# The arguments are checked after the options, and end the command.  "run" takes any number of them, and ends without its environment.
	my $accepted = $command eq 'run' ? qr/no data directory specified|PAXOS_/ : qr/too many arguments|invalid arguments for "config"/;
	my @rejected = grep { paxosctl($n1, [ $command, @$_, qw(one two) ])->{err} !~ $accepted } @options;
	is(join(', ', map { "@$_" } @rejected), '', "$command: " . @options . ' options');
	cmp_ok(scalar @options, '>=', 12, 'which include the common ones');
}
unlike(paxosctl($n1, [qw(status --force one two)])->{err}, qr/too many arguments/, 'a wrong option would have shown');

# ---- JSON ----

# The paths of all fields, each with its type unless it is null.
sub fields
{
	my ($value, $path) = @_;
	return map { fields($_, "$path\[]") } @$value if ref $value eq 'ARRAY';
	return map { ("$path.$_", fields($value->{$_}, "$path.$_")) } keys %$value if ref $value eq 'HASH';
	return () if !defined $value;
	my $text = JSON::PP->new->allow_nonref->encode($value);
	return "$path is " . ($text =~ /^"/ ? 'text' : $text =~ /^[tf]/ ? 'boolean' : 'a number');
}

sub same_fields
{
	my ($old, $new, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my %new = map { $_ => 1 } fields($new->{json} // die("$name: $new->{err}\n"), '');
	my @missing = grep { !$new{$_} } fields($old->{json} // die("$name: $old->{err}\n"), '');
	is(join(', ', $new->{code}, @missing), $old->{code}, "$name: the exit code and the fields") or diag("$old->{err}\n$new->{err}");
	return $new->{json};
}

# Runs a command with the old program, and then with the new one.
sub compare
{
	my ($n, @arguments) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return same_fields(old($n, [ @arguments, '--json' ]), paxosctl($n, [ @arguments, '--json' ]), "@arguments");
}

my @join = ('join', @here, qw(--restart --json));
compare($n1, 'status');
compare($n1, 'init', @here, qw(--dbname app --replicate-database --restart));
$c->{database} = 'app';
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY)');
same_fields(old($n2, \@join, input => compare($n1, 'invite')->{token}), paxosctl($n3, \@join, input => old($n1, ['invite'])->{out}), 'join');
PaxosCluster::poll('all are up', sub { paxosctl($n1, ['status'])->{code} == 0 });
compare($n1, @$_) for ['status'], [qw(replace node3)], [qw(transfer node2)], ['renew'], [qw(remove node3 --dry-run)], [qw(remove nobody)];

# ---- the upgrade ----
my (undef, $new_libdir, $new_sharedir) = copy_installation($PaxosCluster::BINDIR);
rename "$new_libdir/paxos_ext.so", "$libdir/paxos_ext.so" or die "rename: $!\n";
rename $_, "$sharedir/extension/" . basename($_) or die "rename: $!\n" for glob "$new_sharedir/extension/paxos_ext*";
my $version = q{SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'};

ctl_ok($n1, [qw(restart --no-update)], '--no-update');
is($n1->sql($version), $PaxosCluster::PREVIOUS_EXTENSION, 'keeps the extension');
follow_doctor($n2, qr/^node2: has version \S+ of the extension/, 'doctor has the command that upgrades a node');
ctl_ok($n2, [qw(config set work_mem 9MB)], 'a setting is shared meanwhile');
for my $n ($n2, $n1, $n3)
{
	ctl_ok($n, ['restart'], "node $n->{number} is restarted");
	is($n->sql($version), $PaxosCluster::EXTENSION, 'and has the new extension');
	$_->sql('INSERT INTO t DEFAULT VALUES') for $c->nodes;
}
$_->poll_sql('SELECT protocol_version = protocol_speaks FROM paxos.status') for $c->nodes;
is($n2->sql('SELECT count(*) FROM t'), 9, 'all nodes have written after each step');

# ---- the authority of the previous release ----
my $keys = "$c->{dir}/keys";
finish_program(start_program($n1, [ qw(cp -a), $n1->datadir . '/paxosctl', $keys ]));
ctl_fails($n1, ['rekey'], 1, qr/written in Go.*--force/s, 'the authority allows no intermediate certificates');
my ($recipe) = slurp("$FindBin::RealBin/../../../docs/operations.md") =~ /^ +(openssl x509 -x509toreq.*)/m;
is(finish_program(start_program($n1, [ 'sh', '-ec', "cd $keys; $recipe" ]))->{code}, 0, "the manual's command makes a root certificate that does");
ctl_ok($n1, [qw(rekey --force)], 'it is replaced');
is(psql($n2, 'app', 'SELECT 1', PGSSLMODE => 'verify-full', PGSSLROOTCERT => "$keys/$_"), 1, "a client verifies the server with $_") for qw(ca.crt root.crt);
like(try_psql($n2, 'app', '', PGUSER => 'paxos_node', PGSSLMODE => 'require', map { $_ => "$keys/node.pem" } qw(PGSSLCERT PGSSLKEY))->{code}, qr/2/, 'the former keys admit no node');

# ---- the fields that need a problem ----
$n3->stop;
$_->poll_sql(q{SELECT NOT connected AND last_error IS NOT NULL FROM paxos.members WHERE name = 'node3'}) for $n1, $n2;
compare($n1, $_) for qw(status doctor);
same_fields(old($n1, [qw(remove node3 --json)]), paxosctl($n1, [qw(remove node2 --json)]), 'remove');

done_testing;
