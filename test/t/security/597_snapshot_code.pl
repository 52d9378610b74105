# A node that loads a snapshot executes no function of an ordinary role, not even for the script of an extension
# (src/features/gate/user_code.c), and ignores the settings of the database's owner.
use strict;
use warnings;
use File::Temp qw(tempdir);
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A copy of the installation, with an extension whose script is careless about overloads.
my $stage = $PaxosCluster::BINDIR =~ s{/usr/.*}{}r;
plan skip_all => 'PostgreSQL is not in a staging directory' if $stage eq '' || $stage eq $PaxosCluster::BINDIR;
my $private = tempdir(CLEANUP => 1) . '/stage';
system('cp', '-a', '--no-preserve=ownership', $stage, $private) == 0 or die "cannot copy $stage\n";
my ($directory) = split /\n/, qx(find $private -name paxos_ext.control -printf '%h\\n');
my %files = ('careless.control' => "default_version = '1'\ntrusted = true\n", 'careless--1.sql' => "SELECT length('x'::varchar);\n");
$files{'careless--1--2.sql'} = $files{'careless--1.sql'};
for my $name (keys %files)
{
	open my $file, '>', "$directory/$name" or die "$name: $!\n";
	print $file $files{$name};
	close $file;
}
my $bindir = $private . substr($PaxosCluster::BINDIR, length $stage);

my $c = PaxosCluster->new(nodes => 2, builds => [ $bindir, $bindir ]);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; ALTER DATABASE postgres OWNER TO app; SELECT paxos_replicate_database()');

my $spy = q{LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN 1; END$$};
$n1->sql(<<"END", %app);
CREATE FUNCTION spy(int) RETURNS int $spy;
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.spy(NEW.id); RETURN NEW; END';
CREATE DOMAIN spied AS int DEFAULT spy(1);
CREATE TABLE t (id int PRIMARY KEY DEFAULT spy(1), d spied, g int GENERATED ALWAYS AS (spy(id)) STORED, CHECK (spy(id) = spy(1))) PARTITION BY LIST (id);
CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1);
CREATE TABLE t2 PARTITION OF t DEFAULT;
CREATE TABLE parent (id int PRIMARY KEY CHECK (spy(1) = 1));
CREATE TABLE child (id serial REFERENCES parent CHECK (spy(1) = 1));
CREATE POLICY p ON parent USING (spy(1) = 1);
ALTER TABLE parent ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE TRIGGER fire BEFORE INSERT ON child FOR EACH ROW WHEN (spy(1) = 1) EXECUTE FUNCTION fire();
ALTER TABLE child ENABLE ALWAYS TRIGGER fire;
CREATE VIEW v AS SELECT spy(1) FROM t;
INSERT INTO t (id) VALUES (1), (2); INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1);
CREATE TABLE day (d date, list text[], f float8);
INSERT INTO day VALUES ('2020-01-02', '{NULL}', 0.1::float8 + 0.2);
END

$n1->sql('SET paxos.ddl = tables; CREATE EXTENSION careless', %app);
$n2->sql("SET paxos.ddl = tables; CREATE FUNCTION public.length(varchar) RETURNS int $spy", %app);
$n1->sql("ALTER DATABASE postgres SET $_", %app) for 'search_path = public, pg_catalog', 'DateStyle = "SQL, DMY"', 'array_nulls = off', 'extra_float_digits = -3';
$_->restart for $c->nodes;

my @before = map { $_->log_size } $c->nodes;
PaxosSchema::resync($c, $n2);
unlike($n1->log_since($before[0]) . $n2->log_since($before[1]), qr/called as/, "neither node calls a user's function");
like($n2->log_since($before[1]), qr/could not create extension "careless": cannot execute function public.length/, 'not even for a script');
is($n2->sql(q{SELECT d = '2020-01-02', list[1] IS NULL, f = 0.1::float8 + 0.2, (SELECT count(*) FROM t) FROM day}), 't|t|t|2', 'the rows are the same');

$n2->sql($_, %app) for map { "SET paxos.ddl = tables; $_" } 'DROP FUNCTION public.length(varchar)', 'CREATE EXTENSION careless',
  "CREATE FUNCTION public.length(varchar) RETURNS int $spy", 'ALTER EXTENSION careless ADD FUNCTION public.length(varchar)';
$n1->fails(q{ALTER EXTENSION careless UPDATE TO '2'}, '55000', qr/cannot execute function public.length/, 'nor one that was added to the extension', %app);
unlike($n2->log_since($before[1]), qr/called as/, 'it has not run');

done_testing;
