# What the workloads that are written in Perl share.
package Bench;

use strict;
use warnings;
use Exporter 'import';
use PaxosCluster;

our @EXPORT_OK = qw(quantile rate_of start_pgbench synchronous_postgres);

sub quantile
{
	my ($q, @values) = @_;
	@values = sort { $a <=> $b } @values;
	return $values[ int($q * $#values + 0.5) ];
}

# Returns its output, for rate_of(), which waits for its end.
sub start_pgbench
{
	my ($node, @arguments) = @_;
	open my $output, '-|', "$PaxosCluster::BINDIR/pgbench", '-n', @arguments, $node->conninfo or die "pgbench: $!\n";
	return $output;
}

sub rate_of
{
	my ($output) = @_;
	my $said = join '', <$output>;
	close $output or die "pgbench has failed:\n$said\n";
	return $said =~ /^tps = ([\d.]+)/m ? $1 : 0;
}

# PostgreSQL without the extension, whose commits wait for any one of so many standbys.  Returns the
# cluster, which keeps the servers running, the primary, and the standbys.  $prepare, if given, is
# called with each server before its first start.
sub synchronous_postgres
{
	my ($n_standbys, $conf, $prepare) = @_;
	my $c = PaxosCluster->new(nodes => 1, form => 0, extension => 0, fsync => 1, prepare => $prepare, conf => "$conf\nshared_preload_libraries = ''\n");
	my $primary = $c->node(1);
	my $backup = sub {
		my ($standby) = @_;
		$standby->run('base backup', 'pg_basebackup', '-D', $standby->datadir, qw(-c fast -R -d), $primary->conninfo);
		chmod oct 700, $standby->datadir;
		$prepare->($standby) if $prepare;
	};
	my @standbys = map { $primary->copy("standby$_", $backup) } 1 .. $n_standbys;
	$_->start for @standbys;
	$primary->conf("synchronous_standby_names = 'ANY 1 (*)'");
	$primary->reload;
	$primary->poll_sql("SELECT count(*) = $n_standbys FROM pg_stat_replication WHERE sync_state = 'quorum'");
	return ($c, $primary, @standbys);
}

1;
