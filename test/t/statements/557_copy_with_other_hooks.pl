# A module that is preloaded before paxos_ext sees a COPY FROM whose defaults draw from an ordered sequence.
use strict;
use warnings;
use File::Basename qw(dirname);
use PaxosCluster;
use Test::More;

my $onlooker = dirname($PaxosCluster::LOAD) . '/onlooker.so';
my $cluster = PaxosCluster->new(nodes => 1, conf => "shared_preload_libraries = 'pg_stat_statements, $onlooker, paxos_ext'\n");
$cluster->await_leader;
my $node = $cluster->node(1);
$node->sql('CREATE EXTENSION pg_stat_statements');
$node->sql('SELECT paxos_replicate_database()');
$node->sql(<<'END');
CREATE TABLE t (id serial PRIMARY KEY, g int GENERATED ALWAYS AS IDENTITY, v text);
CREATE TABLE fired (id serial, what text);
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO fired (what) VALUES (tg_when);
	COPY fired (what) FROM '/dev/null';
	RETURN NULL;
END $$;
CREATE TRIGGER first BEFORE INSERT ON t EXECUTE FUNCTION fire();
CREATE TRIGGER last AFTER INSERT ON t EXECUTE FUNCTION fire();
END

my $copy = 'COPY t (v) FROM STDIN';
my $session = $node->session;
is($session->query("$copy;\na\nb\n\\.\n\\echo :ROW_COUNT\nINSERT INTO t (v) VALUES ('c'); SELECT * FROM t ORDER BY id"),
	"2\n1|1|a\n2|2|b\n3|3|c", 'the rows are copied, and counted');
is($node->sql(q{SELECT string_agg(what, ' ' ORDER BY id) FROM fired}), 'BEFORE AFTER BEFORE AFTER',
	'statement triggers fire once for it, and for the next statement');
is(scalar(() = $node->log_since(0) =~ /onlooker: COPY: \Q$copy/g), 1, 'the other module has seen it once');
is($node->sql("SELECT calls FROM pg_stat_statements WHERE query = '$copy'"), 1, 'so has pg_stat_statements');
like($session->query("COPY t (id) FROM STDIN;\n1\n\\.\nSELECT 1"), qr/23505/, 'an error');
is($session->query("$copy WHERE id = currval('t_id_seq');\nd\n\\.\nSELECT id FROM t WHERE v = 'd'"), 4,
	'leaves the next COPY alone, whose condition can use the sequence');

done_testing();
