
=pod

PaxosDecoded - compares what logical slots get on the nodes of a cluster and on a plain server.

	my $slots = PaxosDecoded->new($plain, @nodes);    # all have wal_level = logical
	$slots->after($sql);                              # after each statement on the plain server
	my %compared = $slots->compare;                   # when the nodes have applied all; dies if they differ

Transactions must not overlap.  Each node must get the same transactions in the same order, with the same changes for each
statement.  Only these differences are tolerated:

- The rows of one statement come in another order.
- Within a transaction, TRUNCATE comes earlier, together with other tables and their options.  The changes that it wipes out can
  be missing.  A transaction truncates the same tables, though.
- CREATE MATERIALIZED VIEW gives no rows, as from PostgreSQL 17 on.
- Transactions without changes are ignored.

=cut

package PaxosDecoded;

use strict;
use warnings;

use List::Util qw(uniq);
use PaxosWire;

sub new
{
	my ($class, $plain, @nodes) = @_;
	$_->sql(q{SELECT FROM pg_create_logical_replication_slot('compared' || current_setting('port'), 'test_decoding')}) for $plain, @nodes;
	return bless { plain => $plain, nodes => \@nodes, statements => [] }, $class;
}

sub after
{
	my ($self, $sql) = @_;
	$self->{session} //= PaxosWire->new($self->{plain});
	my ($end) = map { /^row (\d+)/ } $self->{session}->simple(q{SELECT pg_current_wal_insert_lsn() - '0/0'});
	push @{ $self->{statements} }, { sql => $sql, end => $end };
	return;
}

# Each is a list of changes, which have an LSN, tables and a text.  Drops the slot.
sub transactions_of
{
	my ($node) = @_;
	my $lines = $node->sql(<<~'SQL');
		CHECKPOINT;
		SELECT lsn - '0/0', replace(data, E'\n', ' ') FROM pg_logical_slot_get_changes('compared' || current_setting('port'), NULL, NULL, 'include-xids', '0');
		SELECT FROM pg_drop_replication_slot('compared' || current_setting('port'))
		SQL
	my @transactions;
	for (split /\n/, $lines)
	{
		my ($lsn, $text) = split /\|/, $_, 2;
		my ($tables) = $text =~ /^table (.*?): /;
		push @transactions, [] if $text eq 'BEGIN';
		push @{ $transactions[-1] }, { lsn => $lsn, text => $text, tables => [ split /, /, $tables ] } if $tables;
	}
	return grep { @$_ } @transactions;
}

# Returns the truncated tables, and the changes that are left.
sub after_truncation
{
	my (@changes) = @_;
	my (%truncated, @left);
	for my $change (reverse @changes)
	{
		if ($change->{text} =~ /^table [^:]*: TRUNCATE:/) { $truncated{$_} = 1 for @{ $change->{tables} } }
		elsif (!$truncated{ $change->{tables}[0] })       { unshift @left, $change }
	}
	return (join(', ', sort keys %truncated), @left);
}

# What the plain server has decoded: for each transaction the truncated tables, and the statements with their changes.
sub expectations
{
	my ($self) = @_;
	my ($at, @expected) = (0);
	for my $transaction (transactions_of($self->{plain}))
	{
		my $statement_of = sub {
			my ($change) = @_;
			$at++ while $self->{statements}[$at]{end} <= $change->{lsn};
			return $self->{statements}[$at];
		};
		$_->{statement} = $statement_of->($_) for @$transaction;
		my ($truncated, @changes) = after_truncation(grep { $_->{statement}{sql} !~ /CREATE MATERIALIZED VIEW/ } @$transaction);
		push @{ $_->{statement}{changes} }, $_->{text} for @changes;
		push @expected, { truncated => $truncated, statements => [ uniq map { $_->{statement} } @changes ] } if $truncated || @changes;
	}
	return @expected;
}

sub compare_transaction
{
	my ($name, $expected, $transaction) = @_;
	my ($truncated, @changes) = after_truncation(@{ $transaction // [] });
	my @statements = @{ $expected->{statements} // [] };
	my @got = ("TRUNCATE $truncated", (map { sort map { $_->{text} } splice @changes, 0, scalar @{ $_->{changes} } } @statements), map { $_->{text} } @changes);
	my @wanted = ('TRUNCATE ' . ($expected->{truncated} // ''), map { sort @{ $_->{changes} } } @statements);
	return if "@got" eq "@wanted";
	die join("\n", 'the slots differ at', (map { $_->{sql} } @statements), "-- $name:", @got, '-- PostgreSQL:', @wanted) . "\n";
}

sub compare
{
	my ($self) = @_;
	delete $self->{session};
	my @expected = $self->expectations;
	for my $node (@{ $self->{nodes} })
	{
		my @got = transactions_of($node);
		compare_transaction("node $node->{number}", $expected[$_], $got[$_]) for 0 .. (@got > @expected ? $#got : $#expected);
	}
	return (
		statements => scalar @{ $self->{statements} },
		transactions => scalar @expected,
		rows => scalar map { @{ $_->{changes} // [] } } @{ $self->{statements} });
}

1;
