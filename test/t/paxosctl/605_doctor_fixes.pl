# The commands that doctor prints work as they are printed.  The database and the extension's schema have
# names that need quoting.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $db = q{a=b it's "$x"};
my $c = empty_servers(3, suffix => " it's");
my ($n1, $n2, $n3) = $c->nodes;
ctl_ok($n1, [ 'init', @here, '--dbname', $db, '--schema', 'My tools', '--restart', '--replicate-database' ], 'init');
join_cluster($_, invite($n1)) for $n2, $n3;

sub healthy { return PaxosCluster::poll('a healthy cluster', sub { paxosctl($n1, ['doctor'])->{code} == 0 }) }

ctl_ok($n2, [qw(renew --valid-for 2d)], 'a short-lived certificate');
follow_doctor($n1, qr/^node2: has a certificate that expires/, 'is renewed');
ctl_ok($n1, [qw(transfer node1)], 'node1 leads from now on');

# ---- a member that has missed a CREATE TABLE ----

psql($n3, $db, 'SET paxos.ddl = tables; CREATE TABLE seat (id serial PRIMARY KEY) USING heap; INSERT INTO seat VALUES (7); CREATE SCHEMA local_public');
$n3->stop;
ctl_fails($n1, ['doctor'], 4, qr/^node3: is unreachable.*^  fix: if its server is stopped, on node3, run: pg_ctl start .*^  check: .*pg_isready/ms,
	'a stopped server, as text');
psql($n1, $db, 'CREATE TABLE seat (id serial PRIMARY KEY)');
follow_doctor($n1, qr/^cluster: tolerates no further failure/, 'is started');
follow_doctor($n1, qr/^node3: has the alarm "stuck"/, 'a local table is moved out of the way');
psql($n1, $db, 'INSERT INTO seat VALUES (1)');
is(psql($n3, $db, 'TABLE local1_public.seat; TABLE seat'), "7\n1", 'with its rows, into a new schema');

psql($_, $db, q{SET paxos.ddl = tables; CREATE ROLE "it's me"}) for $n1, $n2;
psql($n1, $db, q{SET paxos.ddl = tables; CREATE TABLE mine () USING heap; ALTER TABLE mine OWNER TO "it's me"});
follow_doctor($n1, qr/^node3: lacks roles/, 'a missing role is created');

# ---- logins ----

my $hba = $n2->datadir . '/pg_hba.conf';
spew($hba, slurp($hba) =~ s/# BEGIN paxosctl.*# END paxosctl\n//sr);
psql($n2, $db, 'SET paxos.ddl = tables; ALTER ROLE paxos_node NOLOGIN; SELECT pg_reload_conf()');
follow_doctor($n1, qr/^node2: (?:could not be checked|is unreachable)/, 'the role and the lines in pg_hba.conf are restored');

# This ssh runs the command here.
mkdir "$c->{dir}/bin" or die "$c->{dir}/bin: $!\n";
spew("$c->{dir}/bin/ssh", qq{#!/bin/sh\nexec sh -c "\$3"\n});
chmod 0755, "$c->{dir}/bin/ssh";
unlink $n1->datadir . '/paxosctl/ca.key' or die "ca.key: $!\n";
follow_doctor($n1, qr/^node1: has lost the certificate authority/, 'the authority is copied', env => { PATH => "$c->{dir}/bin:$ENV{PATH}" });

# ---- a server that does not work as a member ----

$n3->conf("shared_preload_libraries = 'pg_stat_statements'");
$n3->restart;
follow_doctor($n1, qr/^node3: is unreachable.*must be loaded/, 'the library is loaded');
is(psql($n3, $db, 'SHOW shared_preload_libraries'), 'pg_stat_statements, paxos_ext', 'with the others');
healthy();

$n3->stop;
my $data = $n3->datadir;
system('cp', '-a', $data, "$data.copy") == 0 && rename($data, "$data.old") && rename("$data.copy", $data) or die "cannot copy $data\n";
$n3->start;
follow_doctor($n1, qr/^node3: has the alarm "amnesia"/, 'a restored data directory rejoins');
ok(healthy(), 'no problem is left');

done_testing;
