# A statement that names an object of another type, such as DROP DOMAIN of a composite type, fails wherever it fails in PostgreSQL.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql($_) for 'CREATE ROLE app', 'CREATE DATABASE plain', 'SELECT paxos_replicate_database()';
my ($ours, $plain) = ($node->session, $node->session(database => 'plain'));
is($_->query(<<'END'), '', 'the objects are created') for $ours, $plain;
CREATE SCHEMA other;
CREATE TABLE a_table (id serial);
CREATE INDEX an_index ON a_table (id);
CREATE VIEW a_view AS SELECT 1 AS id;
CREATE MATERIALIZED VIEW a_matview AS SELECT 1 AS id;
CREATE SEQUENCE a_sequence;
CREATE TYPE a_composite AS (id int);
CREATE TYPE an_enum AS ENUM ();
CREATE DOMAIN a_domain AS int;
CREATE FUNCTION a_function(int) RETURNS int RETURN 1;
CREATE PROCEDURE a_procedure(int) BEGIN ATOMIC END;
CREATE AGGREGATE an_aggregate(int) (sfunc = int4pl, stype = int)
END

my @families = (
	[ [ 'TABLE', 'INDEX', 'VIEW', 'MATERIALIZED VIEW', 'SEQUENCE', 'FOREIGN TABLE', 'TYPE', 'DOMAIN' ],
		[qw(a_table a_table_id_seq an_index a_view a_matview a_sequence a_composite an_enum a_domain)] ],
	[ [qw(FUNCTION PROCEDURE AGGREGATE ROUTINE)], [qw{a_function(int) a_procedure(int) an_aggregate(int)}] ]);

sub sqlstate
{
	my ($session, $sql) = @_;
	return $session->query("BEGIN; $sql; ROLLBACK") =~ /^ERROR:  (\w{5})/m ? $1 : 'succeeds';
}

for my $form ('DROP %s', 'ALTER %s OWNER TO app', 'ALTER %s RENAME TO renamed', 'ALTER %s SET SCHEMA other', q{COMMENT ON %s IS 'text'})
{
	my (@got, @expected);
	for my $family (@families)
	{
		my ($types, $names) = @$family;
		for my $type (@$types)
		{
			for my $sql (map { sprintf $form, "$type $_" } @$names)
			{
				next if sqlstate($plain, $sql) ne '42809';
				push @expected, $sql;
				my $state = sqlstate($ours, $sql);
				push @got, "$sql: $state" if $state ne '42809';
			}
		}
	}
	ok(@expected && !@got, "$form: " . @expected . ' statements fail with 42809') or diag(join "\n", @got);
}

done_testing();
