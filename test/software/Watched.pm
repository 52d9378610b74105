
=pod

Watched - a cluster with Prometheus and postgres_exporter, as the manual sets them up.

new(cluster, directory of the files to install [, pace]): an exporter for each node, as a role that has
pg_monitor alone, and a Prometheus that scrapes them every second.  Alerts that wait for something to last
wait for 'pace' (2s).  All of it listens on 127.0.0.1 and ends with the test.

query(expression): the result now, as the API has it.  range(expression, from, to).  firing(): the names
of alerts in one text.

=cut

package Watched;

use strict;
use warnings;
use HTTP::Tiny;
use JSON::PP;
use PaxosCluster;

my @living;

sub is_installed
{
	return !grep { my $program = $_; !grep { -x "$_/$program" } split /:/, $ENV{PATH} } qw(prometheus promtool prometheus-postgres-exporter);
}

sub spew
{
	my ($file, $text) = @_;
	open my $f, '>', $file or die "$file: $!\n";
	print $f $text;
	close $f;
	return;
}

# A program that runs until the test ends; 'code' executes it.
sub launch
{
	my ($log, $code) = @_;
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDIN, '<', '/dev/null';
		open STDOUT, '>>', $log;
		open STDERR, '>&', \*STDOUT;
		$code->();
		POSIX::_exit(127);
	}
	push @living, $pid;
	return;
}

sub new
{
	my ($class, $c, $files, $pace) = @_;
	my $dir = "$c->{dir}/watched";
	mkdir $dir or die "$dir: $!\n";
	my $self = bless { port => PaxosCluster::free_port(), http => HTTP::Tiny->new(timeout => 30) }, $class;

	my $targets = '';
	for my $n ($c->nodes)
	{
		$n->sql('CREATE ROLE exporter LOGIN IN ROLE pg_monitor');
		my $port = $self->{exporters}{ $n->{number} } = PaxosCluster::free_port();
		launch("$dir/exporter$n->{number}.log", sub {
			$ENV{DATA_SOURCE_NAME} = "host=127.0.0.1 port=$n->{port} dbname=$c->{database} user=exporter sslmode=disable options=-csearch_path=public";
			exec 'prometheus-postgres-exporter', '--disable-default-metrics', '--disable-settings-metrics',
			  "--extend.query-path=$files/postgres_exporter.yml", "--web.listen-address=127.0.0.1:$port";
		});
		$targets .= "      - {targets: ['127.0.0.1:$port'], labels: {instance: 'db$n->{number}'}}\n";
	}
	spew("$dir/alerts.yml", PaxosCluster::Node::slurp("$files/alerts.yml") =~ s/^( +for: ).*/$1 . ($pace \/\/ '2s')/mger);
	spew("$dir/prometheus.yml", <<"END");
global: {scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s}
rule_files: [$dir/alerts.yml]
scrape_configs:
  - job_name: paxos
    static_configs:
$targets
END
	launch("$dir/prometheus.log", sub {
		exec 'prometheus', "--config.file=$dir/prometheus.yml", "--storage.tsdb.path=$dir/data", "--web.listen-address=127.0.0.1:$self->{port}";
	});
	PaxosCluster::poll('Prometheus has heard every node', sub { @{ $self->query('paxos_can_write') } == $c->nodes });
	return $self;
}

sub ask
{
	my ($self, $what, %arguments) = @_;
	my $url = "http://127.0.0.1:$self->{port}/api/v1/$what?" . $self->{http}->www_form_urlencode(\%arguments);
	my $answer = $self->{http}->get($url);
	die "$url: $answer->{status} $answer->{content}\n" if !$answer->{success};
	return decode_json($answer->{content})->{data};
}

sub query { my ($self, $expression) = @_; return $self->ask('query', query => $expression)->{result} }
sub range { my ($self, $expression, $from, $to) = @_; return $self->ask('query_range', query => $expression, start => $from, end => $to, step => 1)->{result} }
sub firing { my ($self) = @_; return join ' ', sort map { $_->{labels}{alertname} } grep { $_->{state} eq 'firing' } @{ $self->ask('alerts')->{alerts} } }

sub metrics { my ($self, $n) = @_; return $self->{http}->get("http://127.0.0.1:$self->{exporters}{ $n->{number} }/metrics")->{content} }

END { local $?; kill 'KILL', @living; waitpid $_, 0 for @living }

1;
