# Each member runs CREATE EXTENSION in a session of the nodes' role.  Code of the issuing role that an event trigger
# reaches there must leave nothing behind that runs as that session's user (src/extensions/create.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql(<<'END') for $c->nodes;
CREATE ROLE app LOGIN;
GRANT CREATE ON DATABASE postgres TO app;
CREATE TABLE audit (tag text);
GRANT INSERT ON audit TO app;
CREATE SCHEMA own AUTHORIZATION app;
CREATE SCHEMA plain AUTHORIZATION app;
CREATE TABLE plain.audit (tag text);
GRANT INSERT ON plain.audit TO app;
END
$_->sql(<<'END', user => 'app') for $c->nodes;
CREATE TABLE own.audit (tag text);
CREATE TABLE own.seen (who name);
GRANT USAGE ON SCHEMA own TO PUBLIC;
GRANT INSERT ON own.seen TO PUBLIC;
CREATE FUNCTION own.note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO own.seen VALUES (current_user); RETURN NULL; END';
CREATE CONSTRAINT TRIGGER note AFTER INSERT ON own.audit INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION own.note();
END

# PostgreSQL runs this as the role that issues the DDL, so it needs no safe search path.
$_->sql(<<'END') for $c->nodes;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit VALUES (tg_tag); END';
CREATE EVENT TRIGGER audit ON ddl_command_end WHEN TAG IN ('CREATE EXTENSION') EXECUTE FUNCTION audit();
END

$n1->try('SET paxos.ddl = "all"; SET search_path = own; CREATE EXTENSION tcn', user => 'app');
is($_->sql(q{SELECT string_agg(who, ' ') FROM own.seen WHERE who <> 'app'}), '', "a deferred trigger does not run as the nodes' role") for $c->nodes;

is($n1->try('SET paxos.ddl = "all"; SET search_path = plain; CREATE EXTENSION hstore', user => 'app')->{err}, '', 'without one');
is($_->sql(q{SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'hstore'}), 'plain', 'the extension is created') for $c->nodes;

done_testing;
