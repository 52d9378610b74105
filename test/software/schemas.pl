# Schemas from Debian's packages load into a replicated database as they do into plain PostgreSQL.
# scripts/test fetches them with scripts/fetch-schemas.
use strict;
use warnings;
use File::Basename;
use PaxosSchemaFile;
use Test::More;

my $directory = $ENV{PAXOS_SCHEMAS} or die "PAXOS_SCHEMAS is not set (run scripts/test)\n";
for my $file (glob "$directory/*.sql")
{
	my $name = basename($file, '.sql');
	my $result = PaxosSchemaFile::load_and_compare($file, owner => 1);
	cmp_ok($result->{objects}, '>', 10 * ($result->{errors} + 1), "$name: PostgreSQL loads it");
	is(join("\n", @{ $result->{differences} }), '', "$name: every node has what PostgreSQL has, also one that joins");
}

done_testing();
