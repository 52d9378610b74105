# Three application servers start at one moment, each with its own node, and each migrates first, as
# Django does: it makes the table of migrations if there is none, reads which have been done, and
# does the others, each in a transaction that ends with a row of that table.  On one PostgreSQL that
# goes well for one of them; the others fail where they make what is there already, and find all
# done when they are started again.  Here it is no worse: the same runs, beside those on ordinary
# tables of one server.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my @n = $c->nodes;
$c->await_followers;
$n[0]->sql('CREATE DATABASE ordinary');
$_->sql('ALTER DATABASE postgres SET default_table_access_method = paxos') for @n;

my $migrate = <<'SQL';
CREATE TABLE IF NOT EXISTS migrations (id bigserial PRIMARY KEY, name text NOT NULL, applied timestamptz NOT NULL);
SELECT count(*) FILTER (WHERE name = 'one') = 0 AS one, count(*) FILTER (WHERE name = 'two') = 0 AS two FROM migrations \gset
\if :one
BEGIN;
CREATE TABLE author (id bigserial PRIMARY KEY, name text NOT NULL);
CREATE TABLE book (id bigserial PRIMARY KEY, title text NOT NULL);
ALTER TABLE book ADD author_id bigint NOT NULL REFERENCES author DEFERRABLE INITIALLY DEFERRED;
CREATE INDEX book_author ON book (author_id);
INSERT INTO migrations (name, applied) VALUES ('one', now());
COMMIT;
\endif
\if :two
BEGIN;
INSERT INTO author (name) VALUES ('ada');
ALTER TABLE author ADD born int DEFAULT 1815 NOT NULL;
ALTER TABLE author ALTER born DROP DEFAULT;
INSERT INTO migrations (name, applied) VALUES ('two', now());
COMMIT;
\endif
SQL

# By how they ended: the first start of each, and the second of those that failed.
sub rounds
{
	my ($rounds, $nodes, %where) = @_;
	my @ended;
	for (1 .. $rounds)
	{
		my @again = @$nodes;
		$nodes->[0]->sql('DROP TABLE IF EXISTS book, author, migrations', %where);
		for my $start (0, 1)
		{
			$c->await_equal;
			my @running = map { [ $_, $_->start_sql($migrate, %where) ] } @again;
			@again = ();
			for (@running)
			{
				my $r = $_->[0]->finish_sql($_->[1]);
				$ended[$start]{ $r->{sqlstate} }++;
				push @again, $_->[0] unless $r->{ok};
				note("$r->{sqlstate} $r->{message}") unless $r->{ok};
			}
		}
		$c->await_equal;
		is($_->sql("SELECT string_agg(name, ' ' ORDER BY id), (SELECT count(*) FROM author) FROM migrations", %where), 'one two|1', 'all is done, and once') for $nodes->[-1];
	}
	return @ended;
}

# 23502: it adds a column that the other has just added, and has no value for it.  40P01: both insert, and then alter the table.
my $as_postgresql = qr/^(00000|23505|42P07|42710|23502|40P01)$/;
my @ordinary = rounds(3, [ ($n[0]) x 3 ], database => 'ordinary');
is(join(' ', grep { !/$as_postgresql/ } keys %{ $ordinary[0] }), '', 'ordinary tables: it is there already');
is(join(' ', keys %{ $ordinary[1] // { '00000' => 1 } }), '00000', 'whoever is started again finds it done');

my @ours = rounds(6, \@n);
cmp_ok($ours[0]{'00000'}, '>=', 6, 'three nodes: in each round one does it');
is(join(' ', grep { !/$as_postgresql/ } keys %{ $ours[0] }), '', 'the others are told that it is there');
is(join(' ', keys %{ $ours[1] // { '00000' => 1 } }), '00000', 'whoever is started again finds it done');
done_testing();
