# The Helm chart, validated by a real API server on 127.0.0.1, and the Compose file.  No container is started: the test says which pods are ready.
# scripts/test gets the programs with scripts/fetch-kubernetes.
use strict;
use warnings;
use File::Path qw(remove_tree);
use File::Temp qw(tempdir);
use FindBin;
use JSON::PP;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $bin = $ENV{PAXOS_KUBERNETES};
plan skip_all => 'Helm and Kubernetes could not be had from conda-forge' if !-x "$bin/kube-apiserver";
my $containers = "$FindBin::RealBin/../../../containers";
my $dir = tempdir('chart-XXXXXX', DIR => $ENV{PAXOS_WORK});
my ($etcd_port, $peer_port, $port) = map { PaxosCluster::free_port() } 1 .. 3;

sub start
{
	my (@command) = @_;
	return start_program(bless({ dir => $dir }, 'PaxosCluster::Node'), [ 'setpriv', '--pdeathsig', 'KILL', @command ],
		env => { HOME => $dir, KUBECONFIG => "$dir/kubeconfig", DOCKER_HOST => "unix://$dir/no-engine" });
}
sub run { my (@command) = @_; return finish_program(start(@command)) }
sub succeeds { my ($r, $name) = @_; local $Test::Builder::Level = $Test::Builder::Level + 1; return is($r->{code}, 0, $name) || diag("$r->{out}\n$r->{err}") }
sub get { my ($what) = @_; return decode_json(run("$bin/kubectl", qw(get -n shop -o json), $what)->{out}) }

# ---- the Compose file ----

my $compose = run("$bin/docker-compose", '-f', "$containers/compose.yaml", qw(config --format json));
succeeds($compose, 'the Compose file is valid');
my $services = decode_json($compose->{out})->{services};
my @names = sort keys %$services;
is_deeply([ map { [ $_->{hostname}, $_->{environment}{PAXOS_PEERS}, $_->{volumes}[0]{source} ] } @$services{@names} ],
	[ map { [ $_, join(',', @names), $_ ] } qw(db1 db2 db3) ], '... and each of three nodes has its name, the list of all, and its own volume');
my ($default) = PaxosCluster::Node::slurp("$containers/Containerfile") =~ /^ARG BASE=(.*)/m;
is($services->{db1}{build}{args}{BASE}, $default, "its base image is the Containerfile's");
$compose = run('env', 'BASE=postgres:18-trixie', "$bin/docker-compose", '-f', "$containers/compose.yaml", qw(config --format json));
is(decode_json($compose->{out})->{services}{db3}{build}{args}{BASE}, 'postgres:18-trixie', '... unless BASE names another');

# ---- the API server ----

spew("$dir/tokens", "of-the-test,tester,1,system:masters\n");
spew("$dir/kubeconfig", encode_json({ apiVersion => 'v1', kind => 'Config', 'current-context' => 'test',
	clusters => [ { name => 'test', cluster => { server => "https://127.0.0.1:$port", 'certificate-authority' => "$dir/server.crt" } } ],
	users => [ { name => 'test', user => { token => 'of-the-test' } } ],
	contexts => [ { name => 'test', context => { cluster => 'test', user => 'test' } } ] }));
chmod 0600, "$dir/kubeconfig";
run('openssl', qw(req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1), '-keyout', "$dir/server.key", '-out', "$dir/server.crt");
my @servers = (
	start("$bin/kube-apiserver", "--etcd-servers=http://127.0.0.1:$etcd_port", "--secure-port=$port", '--bind-address=127.0.0.1',
		'--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none', '--service-cluster-ip-range=10.199.0.0/24',
		"--token-auth-file=$dir/tokens", "--tls-cert-file=$dir/server.crt", "--tls-private-key-file=$dir/server.key", '--service-account-issuer=test',
		"--service-account-key-file=$dir/server.key", "--service-account-signing-key-file=$dir/server.key"),
	start("$bin/etcd", "--data-dir=$dir/etcd", map({ "--$_-client-urls=http://127.0.0.1:$etcd_port" } qw(listen advertise)),
		map({ "--$_-peer-urls=http://127.0.0.1:$peer_port" } qw(listen initial-advertise)), "--initial-cluster=default=http://127.0.0.1:$peer_port"));
PaxosCluster::poll('the API server', sub { run("$bin/kubectl", qw(get --raw /readyz))->{code} == 0 });
run("$bin/kubectl", qw(create namespace shop));
succeeds(run("$bin/kubectl", qw(label namespace shop pod-security.kubernetes.io/warn=restricted)), 'a namespace with the strictest standard for pods');

# ---- the chart ----

sub validate
{
	my ($manifests) = @_;
	spew("$dir/manifests.yaml", $manifests);
	return run("$bin/kubectl", qw(create -n shop --dry-run=server --validate=strict --warnings-as-errors -f), "$dir/manifests.yaml");
}

spew("$dir/all.yaml", <<'END');
imagePullSecrets: [{name: registry}]
secretName: other
replicas: 5
database: "1"
settings: {max_connections: 200, vacuum_freeze_min_age: 1000000, jit: off, search_path: '"$user", public'}
env: [{name: TZ, value: UTC}]
initScripts: scripts
storage: {size: 1Ti, className: fast}
resources: {limits: {memory: 1Gi}}
antiAffinity: preferred
extraNames: [db.example.org]
END
my @chart = ('db', "$containers/chart", qw(-n shop --set image=paxos-ext:1));
my $manifests;
for my $values ([ '-f', "$dir/all.yaml" ], [])
{
	my $which = @$values ? 'all values' : 'the defaults';
	succeeds(run("$bin/helm", qw(lint --strict), @chart[ 1 .. $#chart ], @$values), "helm lint with $which");
	$manifests = run("$bin/helm", 'template', @chart, @$values)->{out};
	succeeds(validate($manifests), "strict validation with $which");
}
like(validate($manifests =~ s/minReadySeconds/minReadySecond/r)->{err}, qr/unknown field/, 'it would find a misspelled field');
like(validate($manifests =~ s/runAsNonRoot: true/runAsNonRoot: false/r)->{err}, qr/would violate PodSecurity/, '... and a pod that may run as root');
like(run("$bin/helm", 'template', @chart[ 0, 1 ])->{err}, qr/set image/, 'the image is required');

sub container { return get('statefulset/db')->{spec}{template}{spec}{containers}[0] }
sub variable { my ($name) = @_; return (map { $_->{value} } grep { $_->{name} eq $name } @{ container()->{env} })[0] }
sub peers { my ($count) = @_; return join ',', map { "db-$_.db-nodes.shop.svc.cluster.local" } 0 .. $count - 1 }

succeeds(run("$bin/helm", 'install', @chart), 'helm install');
is(variable('PAXOS_PEERS'), peers(3), 'the peers are the names of the pods');
is(variable('PAXOS_SERVICE_NAMES'), 'db,db.shop,db.shop.svc,db.shop.svc.cluster.local', 'the certificates name the Service');
my $spec = get('statefulset/db')->{spec};
is_deeply([ map { $_->{selector}{matchLabels} // $_->{selector} } map { get($_)->{spec} } qw(service/db service/db-nodes pdb/db) ],
	[ ($spec->{template}{metadata}{labels}) x 3 ], 'the Services and the budget select the pods');
ok(get("service/$spec->{serviceName}")->{spec}{publishNotReadyAddresses} && !get('service/db')->{spec}{publishNotReadyAddresses},
	'nodes find each other before they are ready, and clients find only ready ones');

# ---- upgrades, with the real controller ----

push @servers, start("$bin/kube-controller-manager", "--kubeconfig=$dir/kubeconfig", qw(--controllers=statefulset,serviceaccount --leader-elect=false --secure-port=0));
sub pods { return { map { ($_->{metadata}{name} => $_) } @{ get('pods')->{items} } } }
sub upgrade { my (@options) = @_; return run("$bin/helm", 'upgrade', @chart, @options) }
sub image_of { my ($pod) = @_; return pods()->{$pod}{spec}{containers}[0]{image} // '' }
sub await_image { my ($pod, $image) = @_; return PaxosCluster::poll("$pod with $image", sub { image_of($pod) eq $image }) }

sub report
{
	my ($ready, @pods) = @_;
	my $status = encode_json({ status => { phase => 'Running', conditions => [ { type => 'Ready', status => $ready, lastTransitionTime => '2020-01-01T00:00:00Z' } ] } });
	run("$bin/kubectl", qw(patch pod -n shop --subresource=status --type=merge -p), $status, $_)->{code} == 0 or die "could not patch $_\n" for @pods;
	return;
}

await_image("db-$_", 'paxos-ext:1') for 0 .. 2;
succeeds(upgrade(), 'a release whose pods are all down can be upgraded');
report('True', qw(db-1 db-2));
my $refused = upgrade(qw(--set image=paxos-ext:2));
like("$refused->{code} $refused->{err}", qr/^1 .*not ready: db-0\. .*--set forceRevision=3/s, 'but not one that would lose its majority');
is(container()->{image}, 'paxos-ext:1', '... and nothing has changed');
report('True', 'db-0');
like(upgrade(qw(--set replicas=1))->{err}, qr/pod db-1 is still a member/, 'nor can members be scaled away');

succeeds(upgrade(qw(--set image=paxos-ext:broken)), 'a healthy one is upgraded');
await_image('db-2', 'paxos-ext:broken');
succeeds(upgrade(qw(--set image=paxos-ext:2)), 'and repaired, although its last pod is not ready');
for my $pod (qw(db-2 db-1 db-0))
{
	await_image($pod, 'paxos-ext:2');
	is(image_of('db-0'), 'paxos-ext:1', "db-0 waits for $pod") if $pod ne 'db-0';
	report('True', $pod) if $pod ne 'db-0';
}
succeeds(upgrade(qw(--set image=paxos-ext:2 --set forceRevision=5)), 'an upgrade can be forced');
like(upgrade(qw(--reuse-values --set image=paxos-ext:2))->{err}, qr/forceRevision=6/, '... which holds only once');

succeeds(upgrade('-f', "$dir/all.yaml", qw(--set forceRevision=6 --set storage.size=10Gi --set storage.className=)), 'helm upgrade');
is(variable('PAXOS_PEERS'), peers(5), '... to five nodes');
is("@{ container()->{args} }", 'postgres --jit=false --max_connections=200 --search_path="$$user", public --vacuum_freeze_min_age=1000000', '... with settings');

kill 'KILL', map { $_->{pid} } @servers;
finish_program($_) for @servers;
remove_tree($dir) if Test::More->builder->is_passing;
done_testing;
