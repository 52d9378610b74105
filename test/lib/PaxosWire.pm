
=pod

PaxosWire - a client that speaks the protocol itself, message by message.

For what libpq does not do or does not show: a statement that is executed and not followed by
Sync, a row limit, an answer that nobody has asked for, a client that does not read.

	my $w = PaxosWire->new($node);                # settings may follow, and tls => 1
	$w->simple("BEGIN");                          # returns what came until ReadyForQuery
	$w->say(parse("SELECT 1"), bind_portal(), execute(), sync_point());
	my @answer = $w->until_ready;

An answer is a list of texts: 'ERROR 40001', a CommandComplete's tag, 'row a,b', 'notice ...',
'heard channel,payload' of a NOTIFY, and at the end the state of the session: 'I', 'T' or 'E'.  Everything waits PaxosCluster::$PATIENCE
seconds at most.  $w->{error} is the message of the last error.

=cut

package PaxosWire;

use strict;
use warnings;

use Exporter 'import';
use IO::Select;
use IO::Socket::INET;
use PaxosCluster;

our @EXPORT_OK = qw(parse bind_portal execute flush_point sync_point);

sub message { my ($type, $body) = @_; return $type . pack('N', 4 + length $body) . $body; }
sub parse { my ($sql, $name) = @_; return message('P', ($name // '') . "\0$sql\0" . pack('n', 0)); }
sub bind_portal { my ($portal, $name) = @_; return message('B', ($portal // '') . "\0" . ($name // '') . "\0" . pack('nnn', 0, 0, 0)); }
sub execute { my ($portal, $limit) = @_; return message('E', ($portal // '') . "\0" . pack('N', $limit // 0)); }
sub flush_point { return message('H', ''); }
sub sync_point { return message('S', ''); }

sub start_tls
{
	my ($socket) = @_;
	require IO::Socket::SSL;
	$socket->syswrite(pack 'NN', 8, 80877103);
	$socket->sysread(my $answer, 1);
	die "the server has no TLS\n" if $answer ne 'S';
	IO::Socket::SSL->start_SSL($socket, SSL_verify_mode => IO::Socket::SSL::SSL_VERIFY_NONE()) or die "no TLS: $!\n";
	return;
}

sub new
{
	my ($class, $node, %settings) = @_;
	my $socket = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $node->{port}) or die "cannot connect: $!\n";
	start_tls($socket) if delete $settings{tls};
	my $self = bless { socket => $socket, read => '' }, $class;
	my %said = (user => 'postgres', database => $node->{cluster}{database}, %settings);
	my $body = pack('N', 196608) . join('', map { "$_\0$said{$_}\0" } sort keys %said) . "\0";
	$self->say(pack('N', 4 + length $body) . $body);
	$self->until_ready;
	($self->{pid}) = map { /^row (\d+)/ } $self->simple('SELECT pg_backend_pid()');
	return $self;
}

sub say
{
	my ($self, @messages) = @_;
	local $SIG{PIPE} = 'IGNORE';
	$self->{socket}->syswrite(join '', @messages);
	return;
}

# Has the server said anything?
sub is_silent { my ($self) = @_; return $self->{read} eq '' && !IO::Select->new($self->{socket})->can_read(0); }

sub next_bytes
{
	my ($self, $n) = @_;
	while (length $self->{read} < $n)
	{
		IO::Select->new($self->{socket})->can_read($PaxosCluster::PATIENCE) or die "the server says nothing\n";
		$self->{socket}->sysread($self->{read}, 65536, length $self->{read}) or return;
	}
	return substr $self->{read}, 0, $n, '';
}

# The next message as text, '' if it is of no interest here, nothing when the connection is closed.
sub next_message
{
	my ($self) = @_;
	my $head = $self->next_bytes(5) // return;
	my ($type, $len) = unpack 'aN', $head;
	my $body = $len > 4 ? $self->next_bytes($len - 4) // return : '';
	if ($type eq 'E' || $type eq 'N')
	{
		my %field = map { /^(.)(.*)$/s } split /\0/, $body;
		$self->{error} = $field{M} if $type eq 'E';
		return $type eq 'E' ? "ERROR $field{C}" : "notice $field{M}";
	}
	return $body =~ s/\0$//r if $type eq 'C';
	return "ready $body" if $type eq 'Z';
	return 'suspended' if $type eq 's';
	return 'heard ' . join ',', split /\0/, substr $body, 4 if $type eq 'A';
	return '' if $type ne 'D';
	my ($n, @values) = unpack 'n', substr $body, 0, 2, '';
	for (1 .. $n)
	{
		my $size = unpack 'l>', substr $body, 0, 4, '';
		push @values, $size < 0 ? 'NULL' : substr $body, 0, $size, '';
	}
	return 'row ' . join ',', @values;
}

sub until_ready
{
	my ($self) = @_;
	my @said;
	while (1)
	{
		my $m = $self->next_message // return (@said, 'closed');
		return (@said, $1) if $m =~ /^ready (.)/;
		push @said, $m if $m ne '';
	}
}

# The same as the bytes that came.
sub bytes_until_ready
{
	my ($self) = @_;
	my $bytes = '';
	while (defined(my $head = $self->next_bytes(5)))
	{
		my ($type, $len) = unpack 'aN', $head;
		$bytes .= $head . $self->next_bytes($len - 4);
		last if $type eq 'Z';
	}
	return $bytes;
}

sub simple { my ($self, $sql) = @_; $self->say(message('Q', "$sql\0")); return $self->until_ready; }

# The protocol of functions, which libpq has for large objects.
sub call { my ($self, $oid) = @_; $self->say(message('F', pack('Nnnn', $oid, 0, 0, 0))); return $self->until_ready; }

1;
