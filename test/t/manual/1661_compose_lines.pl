# What precedes "docker compose up": the clone, and the lines that make the secrets.  No server is started.
use strict;
use warnings;
use File::Basename qw(dirname);
use File::Temp qw(tempdir);
use PaxosCtl;
use Test::More;

my $top = dirname(__FILE__) . '/../../..';

for my $page (qw(README.md docs/containers.md containers/compose.yaml))
{
	my $dir = tempdir(CLEANUP => 1);
	my $lines = join "\n", slurp("$top/$page") =~ /^(?:#   )?(.*(?:openssl rand|>\.env).*)$/mg;
	my $files = sub { return join '|', map { slurp("$dir/$_.secret") } qw(cluster password) };

	is(system('sh', '-ec', "cd $dir\n$lines"), 0, "$page: the lines run");
	like($files->(), qr/\A[0-9a-f]{64}\|[0-9a-f]{32,}\z/, '... and make both secrets');
	is((stat "$dir/cluster.secret")[2] & oct(77), 0, '... for their owner alone');
	my $first = $files->();
	spew("$dir/.env", "BASE=mine\n");
	is(system('sh', '-ec', "cd $dir\n$lines") . $files->() . slurp("$dir/.env"), "0${first}BASE=mine", '... and change nothing the second time');
}

my $dir = tempdir(CLEANUP => 1);
my %files = ('.gitattributes' => slurp("$top/.gitattributes"), 'entrypoint.sh' => "#!/bin/sh\ntrue", 'test/fuzz/corpus/a/b' => "a\r\nb\nc");
system('mkdir', '-p', "$dir/test/fuzz/corpus/a") == 0 or die "mkdir has failed\n";
spew("$dir/$_", $files{$_}) for keys %files;
is(system('sh', '-ec', "cd $dir; git init -q; git config core.autocrlf true; git add .; git checkout-index -a --prefix=clone/"), 0, 'a checkout as on Windows');
is(slurp("$dir/clone/$_"), $files{$_}, "... keeps the line ends of $_") for sort keys %files;

done_testing;
