# A part of Django's own suite, run by its test runner with --parallel 8 through a list of hosts.  The runner creates its
# databases, clones them for each process, and drops them.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use PaxosCluster;
use PaxosCtl qw(@here empty_servers ctl_ok invite join_cluster psql);
use Program qw(spew start ends);
use Test::More;

my $suite = $ENV{PAXOS_DJANGO_TESTS} // '';
plan skip_all => 'Django and psycopg2 are not installed' if system(q{python3 -c 'import django, psycopg2' 2>/dev/null}) != 0;
plan skip_all => "Django's tests are missing" if !-e "$suite/runtests.py";

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
$_->conf('log_statement = none') for $c->nodes;
$c->{database} = 'app';
ctl_ok($n1, [ 'init', @here, qw(--dbname app --replicate-server --max-databases 20 --restart) ], 'init');
join_cluster($_, invite($n1)) for $n2, $n3;
$n1->sql(q{CREATE ROLE django LOGIN CREATEDB PASSWORD 'secret'});

my ($default, $other) = map { join ',', map { $_->{port} } @$_ } [ $n2, $n3, $n1 ], [ $n3, $n1, $n2 ];
spew($c, 'cluster.py', <<"PY");
def database(name, ports):
    return {'ENGINE': 'django.db.backends.postgresql', 'NAME': name, 'USER': 'django', 'PASSWORD': 'secret',
            'HOST': '127.0.0.1,127.0.0.1,127.0.0.1', 'PORT': ports, 'OPTIONS': {'target_session_attrs': 'read-write'}}
DATABASES = {'default': database('django', '$default'), 'other': database('other', '$other')}
SECRET_KEY = 'none'
PASSWORD_HASHERS = ['django.contrib.auth.hashers.MD5PasswordHasher']
DEFAULT_AUTO_FIELD = 'django.db.models.AutoField'
USE_TZ = False
PY

sub passes
{
	my ($name, $least, @arguments) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my ($good, $out) = ends(start($n1, 'env', "PYTHONPATH=$c->{dir}", 'PYTHONDONTWRITEBYTECODE=1', 'python3', "$suite/runtests.py",
			qw(--settings cluster --parallel 8 --noinput), @arguments));
	my ($ran) = $out =~ /^Ran (\d+) tests/m;
	note($out =~ /^(Ran .*)/ms);
	return ok($good && $ran >= $least && $out =~ /^(?:Cloning|Using existing clone)/m, $name) || diag($out);
}

sub databases
{
	my ($n) = @_;
	return $n->sql(q{SELECT string_agg(datname, ' ' ORDER BY datname) FROM pg_database WHERE datname LIKE 'test%'});
}

passes('the tests pass', 400, qw(--keepdb basic bulk_create delete many_to_one get_or_create many_to_many multiple_database select_for_update transactions));
is(databases($_), join(' ', map { my $name = "test_$_"; ($name, map { "${name}_$_" } 1 .. 8) } qw(django other)), "node $_->{number} has their databases") for $c->nodes;
is(psql($n1, 'test_django_2', q{SELECT relam = (SELECT oid FROM pg_am WHERE amname = 'paxos') FROM pg_class WHERE relname = 'basic_article'}),
	't', '... with replicated tables');

$n2->kill9;
passes('without the first host, the runner replaces and then drops them', 100, qw(basic multiple_database));
$n2->start;
ok(PaxosCluster::poll('no database is left', sub { databases($_) eq '' }), "node $_->{number} has none left") for $c->nodes;

done_testing;
