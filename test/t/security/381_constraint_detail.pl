# A failed ADD CONSTRAINT quotes no row that SELECT would hide (src/features/ddl/apply/foreign_key.c, src/features/ddl/apply/alter.c, src/features/ddl/origin/retry.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n->sql($_, %app)
  for 'CREATE TABLE parent (s text PRIMARY KEY) USING paxos', 'CREATE TABLE child (id int PRIMARY KEY, s text) USING paxos',
  q{INSERT INTO child VALUES (1, 'secret'), (2, 'secret')};

my %sqlstate = ('ALTER TABLE child ADD FOREIGN KEY (s) REFERENCES parent, ADD z int' => '23503');
for ([ 'FOREIGN KEY (s) REFERENCES parent', '23503' ], [ 'UNIQUE (s)', '23505' ], [ 'EXCLUDE (s WITH =)', '23P01' ])
{
	my ($constraint, $code) = @$_;
	my $add = "ALTER TABLE child ADD $constraint";
	$sqlstate{$_} = $code for $add, "BEGIN; $add";
}
my @statements = sort keys %sqlstate;
$n->fails($_, $sqlstate{$_}, qr/secret/, "the owner sees the key: $_", %app) for @statements;

$n->sql('ALTER TABLE child ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY', %app);
for (@statements)
{
	$n->fails($_, $sqlstate{$_}, qr/\A(?!.*secret)/s, "not under row-level security: $_", %app);
	$n->fails($_, $sqlstate{$_}, qr/secret/, '... but a superuser does');
}

done_testing;
