# The same random calls give the same results and rows on the fast path, in a transaction block, on a table with a
# trigger, and as plain SQL on a local table (src/features/keyed).  PAXOS_SEED and PAXOS_STATEMENTS choose another run.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $seed = $ENV{PAXOS_SEED} // 1;
srand $seed;
my ($node) = PaxosCluster->new(nodes => 1)->nodes;
my $columns = '(id int PRIMARY KEY, n small, s smallint CHECK (s <> 7), price numeric(5, 2) DEFAULT 1, f real, word varchar(3), at timestamptz(0), j jsonb)';
$node->sql(<<"SQL");
SET paxos.ddl = 'all';
CREATE DOMAIN small AS int CHECK (VALUE > 0);
RESET paxos.ddl;
CREATE TABLE fast $columns USING paxos;
CREATE TABLE in_block $columns USING paxos;
CREATE TABLE triggered $columns USING paxos;
CREATE TABLE plain $columns USING heap;
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER nothing AFTER INSERT OR UPDATE OR DELETE ON triggered FOR EACH ROW EXECUTE FUNCTION nothing();
CREATE FUNCTION image(r anyelement) RETURNS jsonb LANGUAGE sql SET TimeZone = 'UTC' AS 'SELECT to_jsonb(r)';
SQL

# As JSON: values that are stored, further ones that are compared, and amounts.
my %VALUES = (
	n => [ [qw(1 2 3.0 null)], [qw(0 1.5 3000000000)], [qw(1 2.0 0.5 null)] ],
	s => [ [qw(1 7 -20000 null)], [qw(0 40000)], [qw(1 6 40000)] ],
	price => [ [qw(1 1.004 999.99 null)], [qw(1.00 0.996 1000)], [qw(0.01 0.005 1000)] ],
	f => [ [qw(0.1 0.5 null)], [qw(0.2 "NaN")], [qw(0.1 0.5)] ],
	word => [ [qw("a" "abc" null)], [qw("abcd" "b")] ],
	at => [ [ '"2020-03-28 12:00"', '"2020-03-28 12:00:00.4"', 'null' ], ['"2020-03-29 12:00"'], [ '"1 day"', '"1 hour"', '"0.6 s"' ] ],
	j => [ [qw(1 "a" [1] null)], ['2'] ]);

sub pick { my (@all) = @_; return $all[ rand @all ]; }
sub some_columns { my ($most) = @_; my %seen; return grep { !$seen{$_}++ } map { pick(sort keys %VALUES) } 0 .. rand $most; }

sub literal
{
	my ($column, $json) = @_;
	return $json eq 'null' ? 'NULL' : $column eq 'j' ? "'$json'" : $json =~ tr/"/'/r;
}

# Each of these returns pairs of a JSON member and its SQL.
sub condition
{
	my ($column, @ops) = @_;
	my ($op, $json) = (pick(@ops), pick(map {@$_} @{ $VALUES{$column} }[ 0, 1 ]));
	my $value = literal($column, $json) . ($column eq 'f' ? '::real' : '');
	my %sql = ('' => 'IS NOT DISTINCT FROM', ' <>' => 'IS DISTINCT FROM');
	return [ qq{"$column$op": $json}, "$column " . ($sql{$op} // $op) . " $value" ];
}

sub change
{
	my ($column, $may_add) = @_;
	my $sign = $may_add && $VALUES{$column}[2] ? pick('', '+', '-') : '';
	my $json = pick(@{ $VALUES{$column}[ $sign ? 2 : 0 ] });
	my $value = literal($column, $json);
	return [ qq{"$column": $json}, "$column = $value", $column, $value ] unless $sign;
	return [ qq{"$column $sign=": $json}, "$column = $column $sign $value" . ($column eq 'at' ? '::interval' : '') ];
}

sub object { my (@pairs) = @_; return '{' . join(', ', map { $_->[0] } @pairs) . '}'; }
sub clause { my ($glue, @pairs) = @_; return join $glue, map { $_->[1] } @pairs; }

# Returns the call with @ for its table, and the statement that does the same.
sub random_call
{
	my $id = 1 + int rand 3;
	my $kind = pick(qw(insert upsert cas update update update txn delete));
	my $key = qq({"id": $id});
	my @where = map { condition($_, $kind eq 'cas' ? '' : ('', ' <>', ' <>', ' <', ' <=', ' >', ' >=')) } rand() < 0.3 ? () : some_columns(1.3);
	my @changes = map { change($_, $kind eq 'update' || $kind eq 'txn') } some_columns($kind =~ /sert/ ? 7 : 2);
	my ($condition, $new, $row) = (object(@where), object(@changes), object([qq{"id": $id}], @changes));
	my $meets = clause(' AND ', [ '', "id = $id" ], @where);
	my $update = 'UPDATE plain SET ' . clause(', ', @changes);
	my $returning = 'RETURNING image(plain)';
	my $insert = sprintf "INSERT INTO plain (id, %s) SELECT $id, %s WHERE NOT EXISTS (TABLE old) $returning",
	  map { my $i = $_; join ', ', map { $_->[$i] // '' } @changes } 2, 3;
	my %ways = (
		insert => [ "paxos_insert_if_not_exists('\@', '$row')", "new AS ($insert)" ],
		upsert => [ "paxos_upsert('\@', '$row')", "i AS ($insert), u AS ($update WHERE id = $id $returning), new AS (TABLE i UNION ALL TABLE u)" ],
		cas => [ "paxos_cas('\@', '$key', '$condition', '$new')", "new AS ($update WHERE $meets $returning)" ],
		update => [ "paxos_update_if('\@', '$key', '$new', '$condition')", "new AS ($update WHERE $meets $returning)" ],
		delete => [ "paxos_delete_if('\@', '$key', '$condition')", "new AS (DELETE FROM plain WHERE $meets RETURNING NULL::jsonb)" ]);
	my $old = "WITH old AS (SELECT image(plain) FROM plain WHERE id = $id)";
	my $current = 'CASE WHEN EXISTS (TABLE new) THEN (TABLE new) ELSE (TABLE old) END';

	return ("SELECT applied, existed, previous, current FROM $ways{$kind}[0]",
		"$old, $ways{$kind}[1] SELECT EXISTS (TABLE new), EXISTS (TABLE old), (TABLE old), $current") if $kind ne 'txn';
	return (qq{SELECT r->'succeeded', r#>>'{results,0,current}' FROM paxos_txn('[{"table": "\@", "key": $key, "where": $condition}]',}
		  . qq{ '[{"op": "update", "table": "\@", "key": $key, "set": $new}]', '[{"op": "get", "table": "\@", "key": $key}]') r},
		"$old, $ways{update}[1] SELECT EXISTS (TABLE new)::text, $current");
}

my @calls = map { [ random_call() ] } 1 .. $ENV{PAXOS_STATEMENTS} // 400;

# For each statement its row, if it has one, and its SQLSTATE.  The last element is the table.
sub results
{
	my ($table, $which, $format) = @_;
	my $script = join '', map { sprintf($format, ($_->[$which] =~ s/@/$table/gr) . ";\n\\echo :SQLSTATE\n") } @calls;
	my $out = $node->try("\\set ON_ERROR_STOP off\nSET TimeZone = 'Europe/Berlin';\n$script TABLE $table ORDER BY id")->{out};
	return split /(?<=^\w{5})\n/m, $out;
}

my @expected = results('plain', 1, '%s');
cmp_ok(scalar(grep {/$_/} @expected), '>', @calls / 50, "the run has results like $_") for qw(^t\|t ^t\|f ^f\|t ^f\|f ^true ^false ^2);
for ([ fast => '%s' ], [ in_block => "BEGIN; %s COMMIT;\n" ], [ triggered => '%s' ])
{
	my @got = results($_->[0], 0, $_->[1]);
	my ($first) = grep { ($got[$_] // '') ne $expected[$_] } 0 .. $#expected;
	is($first, undef, "$_->[0]: all results and the rows are those of plain SQL")
	  or diag(join "\n", "seed $seed", @{ $calls[$first] // [] }, $got[$first], $expected[$first]);
}

done_testing;
