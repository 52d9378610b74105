# DROP OWNED and extension scripts do not revoke privileges locally on a table that is converted concurrently
# (src/features/ddl/origin/local_alter.c).
use strict;
use warnings;
use File::Temp qw(tempdir);
use PaxosCluster;
use Test::More;

# A copy of the installation, with an extension that revokes privileges.
my $stage = $PaxosCluster::BINDIR =~ s{/usr/.*}{}r;
plan skip_all => 'PostgreSQL is not in a staging directory' if $stage eq '' || $stage eq $PaxosCluster::BINDIR;
my $private = tempdir(CLEANUP => 1) . '/stage';
system('cp', '-a', '--no-preserve=ownership', $stage, $private) == 0 or die "cannot copy $stage\n";
my ($directory) = split /\n/, qx(find $private -name paxos_ext.control -printf '%h\\n');
my %files = ('plain.control' => "default_version = '1'\n", 'plain--1.sql' => 'REVOKE ALL ON gate, t FROM guest',
	'plain--2.sql' => 'GRANT SELECT ON ALL TABLES IN SCHEMA public TO guest');
for my $name (keys %files)
{
	open my $file, '>', "$directory/$name" or die "$name: $!\n";
	print $file $files{$name};
	close $file;
}
my $bindir = $private . substr($PaxosCluster::BINDIR, length $stage);

my $c = PaxosCluster->new(nodes => 1, builds => [$bindir]);
my ($n) = $c->nodes;
my $local = 'SET paxos.ddl = tables; SET default_table_access_method = heap;';
$n->sql('CREATE ROLE guest');

sub fails_during_conversion
{
	my ($sql, $name) = @_;
	$n->sql("DROP TABLE IF EXISTS $_") for qw(gate t);
	$n->sql("$local CREATE TABLE gate (); CREATE TABLE t (id int PRIMARY KEY); GRANT SELECT ON gate, t TO guest");
	my $blocker = $n->session;
	$blocker->query('BEGIN; GRANT SELECT ON gate TO PUBLIC');
	my $running = $n->start_sql($sql);
	$n->poll_sql('SELECT count(*) > 0 FROM pg_locks WHERE NOT granted');
	$n->sql('ALTER TABLE t SET ACCESS METHOD paxos');
	$blocker->query('ROLLBACK');
	like($n->finish_sql($running)->{err}, qr/40001/, $name);
	$blocker->close;
	return;
}

fails_during_conversion('DROP OWNED BY guest', 'DROP OWNED fails');
fails_during_conversion('CREATE EXTENSION plain', 'a script fails');
is($n->try(q{DROP EXTENSION IF EXISTS plain; CREATE EXTENSION plain VERSION '2'})->{err} =~ /ERROR/ ? 'error' : 'ok',
	'ok', 'a script can still grant on all tables of a schema');
done_testing;
