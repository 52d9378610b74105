# A grant has the grantor that PostgreSQL chooses on the issuing node, whatever the order of the roles' OIDs on the
# others (src/features/privileges/grantor.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my @roles = qw(owner first second member guest reader);
$n1->sql("CREATE ROLE $_ LOGIN") for @roles;
$n2->sql("CREATE ROLE $_ LOGIN") for reverse @roles;
$_->sql('GRANT first, second TO member; GRANT CREATE ON SCHEMA public TO owner') for $c->nodes;

my $number = 0;

# Runs the steps, [role, statement], on local objects and on replicated ones.  @t and @u are tables, @v is a view, and @f a function.
sub like_postgresql
{
	my ($name, @steps) = @_;
	my (%acls, %states);
	for my $kind ('local', 'replicated')
	{
		my $prefix = $kind . ++$number;
		my $using = $kind eq 'local' ? 'heap' : 'paxos';
		my $ddl = $kind eq 'local' ? 'tables' : 'all';
		my $create = "SET paxos.ddl = '$ddl'; CREATE TABLE \@t (a int, b int) USING $using; CREATE TABLE \@u (a int) USING $using;
			CREATE VIEW \@v AS SELECT 1 AS a; CREATE FUNCTION \@f() RETURNS int RETURN 1";
		$n1->sql($create =~ s/@/$prefix/gr, user => 'owner');
		$states{$kind} = join ' ', map { $n1->try($_->[1] =~ s/@/$prefix/gr, user => $_->[0])->{sqlstate} } @steps;
		$acls{$kind} = "SELECT relacl FROM pg_class WHERE relname LIKE '${prefix}_' ORDER BY relname;
			SELECT attacl FROM pg_attribute WHERE attrelid = '${prefix}t'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum;
			SELECT proacl FROM pg_proc WHERE proname = '${prefix}f'";
	}
	is($states{replicated}, $states{local}, "$name: the same errors");
	my $expected = $n1->sql($acls{local});
	is($_->sql_after_barrier($acls{replicated}), $expected, "$name: the same privileges on node " . $_->id) for $c->nodes;
	return;
}

my @both = map { [ owner => "GRANT $_ TO first, second WITH GRANT OPTION" ] } 'SELECT ON @t', 'SELECT ON @v', 'EXECUTE ON FUNCTION @f';
my @granted = map { [ member => "GRANT $_ TO guest" ] } 'SELECT ON @t', 'ALL ON @v', 'EXECUTE ON FUNCTION @f';
like_postgresql('two roles have the option', @both, @granted);
like_postgresql('revoking from each', @both, @granted,
	[ owner => 'BEGIN; REVOKE SELECT ON @t FROM second; COMMIT' ],
	[ owner => 'REVOKE SELECT ON @v FROM first' ],
	[ owner => 'REVOKE SELECT ON @v FROM first CASCADE' ]);
like_postgresql('options on a column',
	[ owner => 'GRANT SELECT (a) ON @t TO first, second WITH GRANT OPTION' ],
	[ member => 'GRANT SELECT (a) ON @t TO guest, reader' ],
	[ member => 'REVOKE SELECT (a) ON @t FROM reader' ]);
like_postgresql('the role with more options is chosen', @both,
	[ owner => 'GRANT UPDATE ON @t TO second WITH GRANT OPTION' ],
	[ member => 'GRANT SELECT, UPDATE, DELETE ON @t TO guest' ]);
like_postgresql('one grantor for each table', @both,
	[ owner => 'GRANT SELECT ON @u TO second WITH GRANT OPTION' ],
	[ member => 'GRANT SELECT ON @t, @u TO guest' ]);

like_postgresql('a table is named twice',
	[ owner => 'GRANT SELECT ON @t TO first WITH GRANT OPTION' ],
	[ member => 'GRANT SELECT ON @t, @t TO second WITH GRANT OPTION' ]);
like_postgresql('columns that the statement does not change',
	[ owner => 'GRANT SELECT (b) ON @t TO first WITH GRANT OPTION; ALTER TABLE @t DROP b; GRANT UPDATE (a) ON @t TO reader' ],
	[ owner => 'GRANT SELECT ON @t TO first WITH GRANT OPTION; GRANT SELECT, DELETE ON @t TO second WITH GRANT OPTION' ],
	[ member => 'GRANT SELECT, DELETE ON @t TO guest, reader' ],
	[ member => 'REVOKE SELECT, DELETE ON @t FROM guest' ]);
like_postgresql('the grantor has no privilege on the columns',
	[ owner => 'GRANT DELETE, TRUNCATE ON @t TO first WITH GRANT OPTION; GRANT SELECT ON @t TO second WITH GRANT OPTION' ],
	[ member => 'GRANT DELETE ON @t TO guest' ],
	[ member => 'REVOKE ALL ON @t FROM guest' ]);
like_postgresql('one grantor for each column',
	[ owner => 'GRANT SELECT (a) ON @t TO first WITH GRANT OPTION; GRANT SELECT (b) ON @t TO second WITH GRANT OPTION' ],
	[ member => 'GRANT SELECT (a, b) ON @t TO guest' ]);

$_->sql('GRANT owner TO reader') for $c->nodes;
like_postgresql('a member of the owner prefers its own option',
	[ owner => 'GRANT SELECT ON @t TO reader WITH GRANT OPTION' ],
	[ reader => 'GRANT SELECT ON @t TO guest, first' ],
	[ reader => 'REVOKE SELECT ON @t FROM first' ],
	[ reader => 'GRANT UPDATE ON @t TO guest' ]);

$n1->sql(<<'END', user => 'owner');
CREATE TABLE t (a int, b int) USING paxos;
GRANT SELECT (a) ON t TO first, second WITH GRANT OPTION; GRANT SELECT (b) ON t TO second WITH GRANT OPTION
END
$n1->fails('GRANT SELECT (a, b) ON t TO guest', '0A000', qr/several grantors/, 'different grantors are rejected if the OIDs would decide', user => 'member');

done_testing();
