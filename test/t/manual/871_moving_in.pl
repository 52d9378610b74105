# The commands of moving-in.md: from a primary with standbys to a cluster, and back to one ordinary server.
use strict;
use warnings;
use File::Path qw(remove_tree);
use FindBin;
use PaxosCtl;
use PaxosManual;
use PaxosMoving;
use Test::More;

my $c = empty_servers(3);
my ($db1, @standbys) = $c->nodes;
my %server = map { ("db$_->{number}" => $_) } $c->nodes;
my @page = PaxosManual::blocks("$FindBin::RealBin/../../../docs/moving-in.md");
my $token = '';

sub shell
{
	my ($n, $text) = @_;
	return finish_program(start_program($n, [ 'sh', '-ec', $text ], input => $token, env => { PGHOST => '127.0.0.1', PGPORT => $n->{port} }));
}

sub carry_out
{
	my ($section) = @_;
	my @blocks = grep { $_->{section} eq $section && $_->{text} !~ /^(?:patronictl|systemctl) /m } @page;
	ok(@blocks, "the page has a section \"$section\"");
	for my $block (@blocks)
	{
		for my $n ($block->{text} =~ /initdb/ ? @standbys : $server{ $block->{where} })
		{
			my $text = $block->{text} =~ s/--address (db\d)\.example\.org/--address 127.0.0.1 --name $1/r;
			$text =~ s{/(?:etc|var/lib)/postgresql/15/main}{\$PGDATA}g if $section eq 'The way back';
			$text =~ s{pg_ctlcluster 15 main restart}{pg_ctl restart -s -l '@{[ $n->logfile ]}'};
			my $r = $block->{kind} eq 'sql' ? try_psql($n, 'app', $text) : shell($n, $text);
			is($r->{code}, 0, "db$n->{number}: " . ($text =~ /\n(.*)/)[0]) or BAIL_OUT("$r->{out}\n$r->{err}");
			is($r->{out}, '', 'no rows') if $text =~ /obstacles|conversion_progress/;
			$token = $1 if $r->{out} =~ /^(paxos1_\S+)$/m;
		}
	}
	return;
}

sub dump_app { my ($n, @options) = @_; return dump_of($n, '-d', "host=127.0.0.1 port=$n->{port} dbname=app user=postgres", @options) }

# What Patroni sets up: standbys with slots, of which one is synchronous.
psql($db1, 'postgres', q{CREATE DATABASE app TEMPLATE template0 ENCODING 'UTF8'});
psql($db1, 'app', application_sql());
spew($db1->datadir . '/pg_hba.conf', slurp($db1->datadir . '/pg_hba.conf') . "\nhost replication postgres 127.0.0.1/32 trust\n");
$db1->restart;
for my $n (@standbys)
{
	$n->stop;
	remove_tree($n->datadir);
	$n->run('base backup', 'pg_basebackup', '-d', $db1->conninfo, '-D', $n->datadir, qw(--checkpoint fast --no-sync -R -C -S), "db$n->{number}");
	$n->conf("port = $n->{port}");
	$n->start;
}
$db1->conf(q{synchronous_standby_names = '*'});
$db1->reload;
$db1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_replication WHERE sync_state = 'sync'});
my $original = dump_app($db1);

carry_out('From a Patroni cluster');
is(psql($db1, 'app', 'SELECT count(*) FROM pg_replication_slots'), 0, 'db1 is a single server');

carry_out('From a single server');
carry_out('Progress');
my @application = qw(--no-table-access-method --exclude-schema paxos --exclude-table-data paxos.*);
is(psql($_, 'app', 'SELECT paxos_database_is_replicated(), count(*) FROM shop.orders'), 't|1000', "db$_->{number} has the rows") for $c->nodes;
is(dump_app($_, @application), dump_app($db1, @application), "db$_->{number} has the same dump") for @standbys;
psql($standbys[1], 'app', q{UPDATE shop.customer SET notes = 'moved in' WHERE id = 100});

carry_out('The way back');
is(psql($db1, 'app', 'SELECT notes FROM shop.customer WHERE id = 100'), 'moved in', 'a write on another node has been kept');
psql($db1, 'app', 'UPDATE shop.customer SET notes = NULL WHERE id = 100');
is(dump_app($db1), $original, 'the dump equals that of the original');
is(psql($db1, 'app', q{SELECT count(*) FROM pg_roles WHERE rolname ~ 'paxos'; SELECT count(*) FROM pg_settings WHERE name ~ 'paxos' OR setting ~ 'paxos(_ext$|ctl/)'}),
	"0\n0", 'no role and no setting is left');
unlike(slurp($db1->datadir . '/pg_hba.conf'), qr/paxos/, 'nor a line of pg_hba.conf');
is(join(' ', map { glob($db1->datadir . $_) } '/paxos*', '/pg_wal/paxos*'), '', 'nor a file');

done_testing;
