# docs/by-hand.md, step by step: its commands are read from the page and carried out in
# their order, on three servers that are as Debian's packages leave them.  What follows belongs
# to the same setup: passwords and TLS, and a server that shuts down.
#
# test/lib/PaxosManual.pm says what is replaced in them.  Nothing is installed here:
# scripts/check-build and scripts/check-package look at that.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use PaxosManual;
use Test::More;

plan skip_all => 'openssl is not installed' if system('openssl version >/dev/null 2>&1') != 0;

my $docs = "$FindBin::RealBin/../../../docs";
my @blocks = PaxosManual::by_hand($docs);

# ---- the servers before the first step -------------------------------------------------------
package Machine
{
	sub new { return bless {}, shift }
	sub home { my ($self, $n) = @_; return "$n->{dir}/home" }
	sub directory { my ($self, $n) = @_; mkdir $self->home($n) or die $!; return }
	sub command { my ($self, $n, @command) = @_; return ('env', 'HOME=' . $self->home($n), @command) }
	sub host { return '127.0.0.1' }
}
my $machine = Machine->new;
my $c = PaxosCluster->new(
	nodes => 3, extension => 0, database => 'app', fsync => 1, ground => $machine,
	prepare => sub {
		my ($n) = @_;
		my $d = $n->datadir;
		mkdir "$d/conf.d" or die $!;
		my $conf = PaxosCluster::Node::slurp("$d/postgresql.conf") =~ s/^(?:shared_preload_libraries|paxos\.database) = .*\n?//mgr;
		open my $f, '>', "$d/postgresql.conf" or die $!;
		print $f "$conf\ninclude_dir = 'conf.d'\n";
		close $f;
		open $f, '>', "$d/pg_hba.conf" or die $!;
		print $f "host all postgres 127.0.0.1/32 trust\n";		# on Debian by the socket
		close $f;
	});
my ($n1, $n2, $n3) = $c->nodes;
my %server = map { ("db$_->{number}" => $_) } $c->nodes;
my %place = map { ("db$_->{number}" => { port => $_->{port}, home => $machine->home($_), conf => $_->datadir }) } $c->nodes;

# ---- carrying out ----------------------------------------------------------------------------
# What root calls: nothing is installed here, and a restart is asked for.
my $bin = "$c->{dir}/bin";
mkdir $bin or die $!;
for ([ 'apt-get', 'exit 0' ], [ make => 'exit 0' ], [ 'package' => 'exit 0' ], [ systemctl => 'touch "$HOME/../restart"' ])
{
	open my $f, '>', "$bin/$_->[0]" or die $!;
	print $f "#!/bin/sh\n$_->[1]\n";
	close $f;
	chmod 0755, "$bin/$_->[0]";
}
symlink($bin, $machine->home($n1) . '/scripts') or die $!;

sub here
{
	my ($n, $text) = @_;
	return PaxosManual::here(\%place, "db$n->{number}", $text);
}

sub carry_out
{
	my ($n, $block) = @_;
	my $text = here($n, $block->{text});
	return $n->try($text) if $block->{kind} eq 'sql';
	local %ENV = (%ENV, HOME => $machine->home($n), PATH => "$bin:$PaxosCluster::BINDIR:$ENV{PATH}", PGHOST => '127.0.0.1', PGPORT => $n->{port}, PGUSER => 'postgres');
	open my $f, '>', "$n->{dir}/step.sh" or die $!;
	print $f "cd\n$text";
	close $f;
	my $ok = system("sh -eu '$n->{dir}/step.sh' >'$n->{dir}/step.out' 2>&1 </dev/null") == 0;
	$n->restart if unlink "$n->{dir}/restart";
	my $out = PaxosCluster::Node::slurp("$n->{dir}/step.out");
	return { ok => $ok, out => $out, err => $ok ? '' : $out };
}

# The next blocks of the page, up to the one with this text; its answers.
sub up_to
{
	my ($text) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @said;
	while (my $block = shift @blocks)
	{
		my ($first) = $block->{text} =~ /\n\s*(\S[^\n]*)/;
		@said = ();
		for my $n ($block->{where} eq 'every server' ? $c->nodes : $server{ $block->{where} })
		{
			my $r = carry_out($n, $block);
			ok($r->{ok}, "server $n->{number}, $block->{who}: $first") or BAIL_OUT($r->{err});
			push @said, $r->{out};
		}
		return @said if index($block->{text}, $text) >= 0;
	}
	die "by-hand.md has no step with \"$text\"\n";
}

# ---- certificates, and the files that are copied by hand ----------------------------------------
up_to('openssl x509');
for my $n ($c->nodes)
{
	my ($from, $to) = ($machine->home($n1) . '/authority', $machine->home($n));
	system('cp', "$from/ca.crt", $to) == 0 or die;
	system('cp', "$from/db$n->{number}.example.org.$_", "$to/server.$_") == 0 or die for 'crt', 'key';
	like(scalar qx(openssl x509 -noout -ext subjectAltName -in '$to/server.crt'), qr/\bDNS:\S/, "server $n->{number}: its certificate has a subjectAltName");
}

# ---- settings, who may connect, the extension; what is refused when the cluster is formed ------------
$n2->sql("ALTER SYSTEM SET shared_preload_libraries = auto_explain", database => 'postgres');
$n2->restart;
$n2->sql("ALTER SYSTEM RESET shared_preload_libraries", database => 'postgres');		# as if it stood in postgresql.conf
up_to('CREATE EXTENSION');
like($n2->sql('SHOW shared_preload_libraries'), qr/^auto_explain, ?paxos_ext$/, 'what was preloaded before still is');
my ($form) = grep { $_->{text} =~ /paxos_create_cluster/ } @blocks;
my $with = sub { my ($ssl) = @_; return here($n1, $form->{text} =~ s/sslmode=verify-full sslrootcert=[^']*/$ssl/gr) };
my $r = $n1->fails($with->('password=secret'), '22023', qr/must not contain a password/, 'a password in a connection string is refused');
unlike($r->{err}, qr/=secret/, 'and not repeated');
$n1->fails($with->('sslmode=disable'), '08001', qr/pg_hba.conf/, 'without TLS pg_hba.conf lets nobody in');

# ---- the cluster ---------------------------------------------------------------------------------------
up_to('paxos_create_cluster');
$c->await_followers;
PaxosCluster::poll('all are connected', sub { !grep { $_->sql('SELECT bool_and(connected) FROM paxos.members') ne 't' } $c->nodes });
my @checks = up_to('FROM paxos.alarms');
like($_, qr/\Amember\|\d\nnode1\|t\|\nnode2\|t\|\nnode3\|t\|\z/, 'the check says that all is well') for @checks;
for my $n ($c->nodes)
{
	is($n->sql("SELECT bool_and(s.ssl), count(*) > 0 FROM pg_stat_activity a JOIN pg_stat_ssl s USING (pid) WHERE a.usename = 'node'"), 't|t',
		"every connection of nodes to node $n->{number} is encrypted");
}
like($n2->sql("SELECT string_agg(DISTINCT application_name, ', ' ORDER BY application_name) FROM pg_stat_activity WHERE usename = 'node'"),
	qr/paxos/, 'and says what it is');

# ---- tables, an application ---------------------------------------------------------------------------
up_to('GRANT SELECT');
$c->await_equal;
up_to('PGPASSWORD');
is($c->same_everywhere('SELECT * FROM seat', 'what it writes is everywhere'), '1|ada', 'the row');

# ---- administration -----------------------------------------------------------------------------------
unshift @blocks, PaxosManual::sections("$docs/by-hand.md", 'Administration');
up_to('paxos_remove_member');
$n3->poll_sql("SELECT state = 'removed' FROM paxos.status");
$n3->sql('SELECT paxos_leave_cluster()');
up_to('paxos_add_member');
$n3->poll_sql('SELECT voter FROM paxos.members WHERE self');
is($n3->sql_after_barrier('TABLE seat'), '1|ada', 'a new member has the row');

$n3->stop;
$place{db3}{port} = $n3->{port} = PaxosCluster::free_port();
$n3->conf("port = $n3->{port}");
system('sed', '-i', "/^db3/s/:[0-9]*:/:$n3->{port}:/", map { $machine->home($_) . '/.pgpass' } $c->nodes) == 0 or die;
$n3->start;
up_to('paxos_alter_member');
$c->await_followers;
is($n3->sql_after_barrier('TABLE seat'), '1|ada', 'also at another address');

up_to('sed -i');
my $mark = $n2->log_size;
$n2->sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'node'");
$_->poll_sql('SELECT bool_and(connected AND last_error IS NULL) FROM paxos.members') for $c->nodes;
$c->await_followers;
is($n2->sql("SELECT applied FROM paxos_kv_put('password', '1')"), 't', 'nodes connect with the new password');
unlike($n2->log_since($mark), qr/password authentication failed/, 'and none was turned away');

# Shutting down the smart way waits for these connections; the fast way does not.
ok(!$n3->run('try', 'pg_ctl', '-D', $n3->datadir, '-m', 'smart', '-w', '-t', 2, 'stop'), 'pg_ctl stop -m smart does not end while nodes are connected');
$n3->stop('fast');
pass('-m fast does');
$n3->start;
$c->await_followers;

# ---- and back --------------------------------------------------------------------------------------------
up_to('make uninstall');
for my $n ($c->nodes)
{
	is($n->sql("SELECT count(*), holder FROM seat GROUP BY holder"), '1|ada', "server $n->{number} has kept its rows");
	is($n->sql("SELECT count(*) FROM pg_available_extensions WHERE installed_version IS NOT NULL AND name = 'paxos_ext'"), 0, 'and no extension');
	is($n->sql("SHOW shared_preload_libraries"), '', 'nor its library');
}
is(scalar @blocks, 0, 'every step of by-hand.md was carried out');
done_testing;
