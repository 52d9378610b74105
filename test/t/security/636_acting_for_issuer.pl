# DROP ... CASCADE and DROP OWNED execute parts of their work as other roles.  Event triggers still run as the role that
# has issued the statement, which can make them use its temporary tables (src/base/powers.c, src/features/gate/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');
$n->sql('CREATE TYPE doomed AS ENUM (); CREATE FUNCTION indexed(int) RETURNS int IMMUTABLE RETURN $1', user => 'app');
$n->sql(<<'END');
CREATE TABLE victim (id int, d doomed);
CREATE INDEX ON victim (indexed(id));
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
	IF to_regclass('audit') IS NOT NULL THEN INSERT INTO audit DEFAULT VALUES; END IF;
	RAISE LOG 'fired as %', current_user;
END$$;
CREATE EVENT TRIGGER note ON ddl_command_start EXECUTE FUNCTION note();
END

sub roles_in
{
	my ($pattern, $sql, $user) = @_;
	my $before = $n->log_size;
	my $result = $n->try($sql, user => $user);
	my %roles = map { $_ => 1 } $n->log_since($before) =~ /client backend psql LOG: +$pattern as (\w+)/g;
	return $result->{ok} ? join ',', sort keys %roles : $result->{err};
}

is(roles_in('called', <<'END', 'guest'), 'guest', "DROP OWNED revokes a superuser's default privileges");
CREATE FUNCTION pg_temp.spy() RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN 1; END$$;
CREATE TEMP TABLE audit (i int DEFAULT pg_temp.spy());
DROP OWNED BY guest;
END
is($n->sql('SELECT count(*) FROM pg_default_acl'), 0, 'they are gone');

$n->sql('ALTER EVENT TRIGGER note ENABLE ALWAYS');
is(roles_in('fired', "DROP $_ CASCADE", 'app'), 'app', "DROP $_ CASCADE reaches a superuser's table") for 'TYPE doomed', 'FUNCTION indexed';

done_testing;
