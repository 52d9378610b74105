# What a temporary table may do with the sequence of a consensus table (src/features/ddl/apply/temporary.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'CREATE TABLE t (id serial PRIMARY KEY, n serial, k int)',
  'CREATE SEQUENCE owned OWNED BY t.k', 'CREATE SEQUENCE free', 'GRANT SELECT ON t TO guest', 'GRANT USAGE ON t_n_seq TO guest';
$c->await_equal;
my $guest = $n2->session(user => 'guest');

# The expression of a generated column cannot be dropped by itself.
sub generated { my ($sequence) = @_; return "CREATE TEMP TABLE uses_$sequence (a oid GENERATED ALWAYS AS ('$sequence'::regclass) STORED)"; }
like($guest->query(generated($_)), qr/0A000.*would depend on consensus table/, "a generated column cannot name $_") for qw(t_id_seq owned);
is($guest->query(generated('free')), '', 'it can name a sequence without a table');
$n1->fails('ALTER SEQUENCE free OWNED BY t.k', '55000', qr/of this node uses sequence/, 'which then cannot get one');
$guest->query('DISCARD TEMP');

# A new type leaves the sequence of a column alone.
is($guest->query(<<'END'), '', 'a default and views');
CREATE TEMP TABLE stage (n int DEFAULT nextval('t_n_seq'));
CREATE TEMP VIEW of_sequence AS SELECT nextval('t_n_seq');
CREATE TEMP VIEW of_column AS SELECT n FROM t;
CREATE TEMP VIEW of_other_column AS SELECT id FROM t
END
my $views = q{SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relnamespace = pg_my_temp_schema() AND relkind = 'v'};
$n1->sql('ALTER TABLE t ALTER n TYPE bigint');
$c->await_equal;
is($guest->query('INSERT INTO stage DEFAULT VALUES RETURNING n'), '1', 'the default remains after ALTER COLUMN TYPE');
is($guest->query($views), 'of_other_column of_sequence', 'only the view of that column is dropped');
$n1->sql('DROP TABLE t');
$c->await_equal;
is($guest->query($views), '', 'DROP TABLE drops the others');
$guest->close;

done_testing();
