# What the definitions of a transaction refer to is altered on another node while it is open: the
# alteration leaves no lock that would end the transaction.  With paxos.row_locks = local, since it would otherwise wait.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'paxos.row_locks = local');
$c->await_leader;
my @n = $c->nodes;
$_->sql("ALTER DATABASE postgres SET default_table_access_method = paxos; ALTER DATABASE postgres SET paxos.ddl = 'all'") for @n;
$n[0]->sql(<<'SQL');
CREATE TYPE fruit AS ENUM ('apple');
CREATE DOMAIN pos AS int CHECK (VALUE > 0);
CREATE FUNCTION up() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NEW; END$$;
CREATE TABLE old (id int PRIMARY KEY, a int);
CREATE TABLE other (id int PRIMARY KEY, a int);
SQL
$c->await_equal;

my $i = 0;
for my $case (
	[ 'CREATE TABLE %s (id int PRIMARY KEY, f fruit)', "ALTER TYPE fruit ADD VALUE 'pear'", 'a value for its type' ],
	[ 'CREATE TABLE %s (id int PRIMARY KEY, f fruit)', "COMMENT ON TYPE fruit IS 'sweet'", 'a comment on its type' ],
	[ 'CREATE TABLE %s (id int PRIMARY KEY, f pos)', 'ALTER DOMAIN pos SET DEFAULT 3', 'a default for its domain' ],
	[ 'CREATE TRIGGER %s BEFORE INSERT ON old FOR EACH ROW EXECUTE FUNCTION up()', 'CREATE OR REPLACE FUNCTION up() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.a := 1; RETURN NEW; END$$', 'a new body for its function' ],
	[ 'CREATE TRIGGER %s BEFORE INSERT ON old FOR EACH ROW EXECUTE FUNCTION up()', 'GRANT EXECUTE ON FUNCTION up() TO PUBLIC', 'a privilege on its function' ],
	[ "GRANT SELECT ON other TO PUBLIC; COMMENT ON TABLE old IS '%s'", 'CREATE INDEX ON other (a)', 'an index of the table of a GRANT' ],
	[ 'CREATE VIEW %s AS SELECT a FROM other', 'CREATE INDEX ON other (a)', 'an index of the table of its view' ])
{
	my ($definition, $altered, $name) = @$case;
	my $s = $n[1]->session;
	$i++;
	$s->query($_) for 'BEGIN', split(/; /, sprintf($definition, "made$i")), "INSERT INTO old VALUES ($i, 0)";
	$n[0]->sql($altered);
	$c->await_equal;
	my $answer = $s->query('COMMIT');
	note("$name: $answer");
	$c->await_equal;
	is($_->sql('SELECT stuck FROM paxos.status'), 'f', "$name: node $_->{id} goes on") for @n;
	is($_->sql("SELECT count(*) FROM old WHERE id = $i"), $answer eq '' ? 1 : 0, "$name: all of it or nothing") for @n;
}

# The other way round: what is about to be dropped here is used elsewhere.
my $s = $n[1]->session;
$s->query($_) for 'BEGIN', 'DROP DOMAIN pos CASCADE';
$n[0]->sql('CREATE TABLE late (id int PRIMARY KEY, f pos)');
$c->await_equal;
like($s->query('COMMIT') . $s->end, qr/40001/, 'a DROP of what another node has come to use');
$c->await_equal;
is($_->sql("SELECT to_regtype('pos'), to_regclass('late')"), 'pos|late', "node $_->{id} has both") for @n;

done_testing();
