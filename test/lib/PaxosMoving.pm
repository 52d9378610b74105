=pod

PaxosMoving - a database of an application, for the tests that convert it.

=cut

package PaxosMoving;

use strict;
use warnings;

use Exporter 'import';

our @EXPORT = qw(application_sql dump_of pause_on);

# One object of most kinds, with rows.  Roles are created, too.
sub application_sql
{
	return <<'END';
CREATE ROLE shop_owner;
CREATE ROLE clerk LOGIN PASSWORD 'secret';
CREATE ROLE trainee;
CREATE EXTENSION citext;
CREATE SCHEMA shop AUTHORIZATION shop_owner;
GRANT USAGE ON SCHEMA shop TO clerk, trainee;
GRANT CREATE ON SCHEMA public TO clerk;
COMMENT ON SCHEMA shop IS 'all of it';
SET ROLE shop_owner;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT SELECT ON TABLES TO clerk;
CREATE TYPE shop.state AS ENUM ('open', 'paid');
CREATE TYPE shop.address AS (street text, zip int);
CREATE DOMAIN shop.price AS numeric(10, 2) CHECK (VALUE >= 0);
CREATE SEQUENCE shop.invoice_number START 1000 INCREMENT 10 CYCLE;
CREATE FUNCTION shop.gross(net numeric) RETURNS numeric LANGUAGE sql IMMUTABLE AS 'SELECT net * 1.2';
CREATE TABLE shop.customer (id serial PRIMARY KEY, gone int, email citext UNIQUE, home shop.address, notes text);
ALTER TABLE shop.customer DROP COLUMN gone;
ALTER SEQUENCE shop.customer_id_seq RENAME TO customer_number;
CREATE TABLE shop.orders (
    id bigint GENERATED ALWAYS AS IDENTITY (START 500) PRIMARY KEY,
    customer int NOT NULL REFERENCES shop.customer ON DELETE CASCADE,
    invoice bigint DEFAULT nextval('shop.invoice_number'),
    state shop.state NOT NULL DEFAULT 'open',
    net shop.price CHECK (shop.gross(net) < 100000),
    gross numeric GENERATED ALWAYS AS (shop.gross(net)) STORED) WITH (fillfactor = 90);
CREATE INDEX orders_open ON shop.orders (customer) WHERE state = 'open';
CREATE STATISTICS shop.orders_stats ON customer, state FROM shop.orders;
CREATE TABLE shop.audit (at timestamptz, what text);
CREATE FUNCTION shop.note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
    AS $$ BEGIN INSERT INTO shop.audit VALUES ('2020-01-01', 'order ' || NEW.id); RETURN NULL; END $$;
CREATE TRIGGER note AFTER INSERT ON shop.orders FOR EACH ROW EXECUTE FUNCTION shop.note();
CREATE RULE keep AS ON DELETE TO shop.audit DO INSTEAD NOTHING;
CREATE TABLE shop.visit (id serial, day date, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE shop.visit_2020 PARTITION OF shop.visit FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE shop.visit_rest PARTITION OF shop.visit DEFAULT;
CREATE INDEX ON shop.visit (day);
CREATE VIEW shop.revenue AS SELECT c.id, c.email, sum(net) FROM shop.customer c JOIN shop.orders o ON o.customer = c.id GROUP BY c.id;
CREATE FUNCTION shop.orders_of(c int) RETURNS SETOF shop.orders LANGUAGE sql BEGIN ATOMIC SELECT * FROM shop.orders WHERE customer = c; END;
CREATE AGGREGATE shop.product(numeric) (SFUNC = numeric_mul, STYPE = numeric);
ALTER TABLE shop.orders ENABLE ROW LEVEL SECURITY;
CREATE POLICY unpaid ON shop.orders TO clerk USING (state = 'open');
GRANT INSERT, UPDATE (state) ON shop.orders TO clerk WITH GRANT OPTION;
GRANT USAGE ON SEQUENCE shop.invoice_number, shop.customer_number TO clerk;
REVOKE ALL ON FUNCTION shop.orders_of FROM PUBLIC;
COMMENT ON TABLE shop.orders IS 'it''s money';
COMMENT ON COLUMN shop.orders.net IS 'without tax';
COMMENT ON VIEW shop.revenue IS 'by customer';
INSERT INTO shop.customer (email, home, notes)
    SELECT 'C' || i || '@example.org', ROW('M' || chr(252) || 'hlweg', i)::shop.address,
        CASE i WHEN 1 THEN (SELECT string_agg(md5(j::text), '') FROM generate_series(1, 50000) j) END
    FROM generate_series(1, 100) i;
INSERT INTO shop.orders (customer, net) SELECT i % 100 + 1, i FROM generate_series(1, 1000) i;
INSERT INTO shop.audit VALUES (NULL, 'twice'), (NULL, 'twice');
INSERT INTO shop.visit (day) SELECT date '2020-12-01' + i FROM generate_series(1, 60) i;
ALTER TABLE shop.orders ADD CONSTRAINT small CHECK (net < 500) NOT VALID;
CREATE MATERIALIZED VIEW shop.best AS
    SELECT id, email FROM shop.customer c WHERE (SELECT sum(net) FROM shop.orders WHERE customer = c.id) > 5000;
CREATE UNIQUE INDEX best_id ON shop.best (id);
ALTER MATERIALIZED VIEW shop.best CLUSTER ON best_id;
CREATE VIEW shop.best_emails AS SELECT email FROM shop.best;
CREATE MATERIALIZED VIEW shop.later AS SELECT count(*) FROM shop.best_emails WITH NO DATA;
COMMENT ON MATERIALIZED VIEW shop.best IS 'of yesterday';
CREATE TABLE shop.item (id serial PRIMARY KEY, name text CHECK (name <> ''));
CREATE TABLE shop.fragile (grams int);
CREATE TABLE shop.glass (color text) INHERITS (shop.item, shop.fragile);
ALTER TABLE shop.item ADD stock int;
INSERT INTO shop.glass (name, grams) VALUES ('vase', 300);
CREATE TABLE shop.branch OF shop.address (PRIMARY KEY (zip));
INSERT INTO shop.branch VALUES ('Main Street', 1);
ALTER TABLE shop.branch CLUSTER ON branch_pkey;
ALTER TABLE shop.visit ADD customer int DEFAULT 1 REFERENCES shop.customer;
CREATE TABLE shop.complaint (visit int, day date, ticket int, spare int, item int DEFAULT nextval('shop.item_id_seq'),
    FOREIGN KEY (visit, day) REFERENCES shop.visit);
CREATE SEQUENCE shop.ticket OWNED BY shop.complaint.ticket;
CREATE SEQUENCE shop.spare OWNED BY shop.complaint.spare;
ALTER TABLE shop.complaint ALTER ticket SET DEFAULT nextval('shop.ticket');
INSERT INTO shop.complaint (visit, day) VALUES (1, '2020-12-02');
CREATE POLICY known ON shop.complaint USING (visit IN (SELECT id FROM shop.visit));
COMMENT ON POLICY known ON shop.complaint IS 'has a subquery';
CREATE FUNCTION shop.folded(text) RETURNS text LANGUAGE sql IMMUTABLE RETURN lower(btrim($1));
CREATE FUNCTION shop.is_code(text) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN length($1) < 9; END';
CREATE DOMAIN shop.code AS text CHECK (shop.is_code(VALUE));
CREATE COLLATION shop.bytes FROM "C";
CREATE TEXT SEARCH DICTIONARY shop.words (TEMPLATE = simple);
CREATE TEXT SEARCH CONFIGURATION shop.search (COPY = simple);
ALTER TEXT SEARCH CONFIGURATION shop.search ALTER MAPPING FOR asciiword WITH shop.words;
RESET ROLE;
CREATE OPERATOR CLASS shop.int_ops FOR TYPE int USING hash AS OPERATOR 1 =, FUNCTION 1 hashint4(int);
SET ROLE shop_owner;
CREATE TABLE shop.coupon (code shop.code, title text COLLATE shop.bytes, percent int) PARTITION BY LIST (shop.folded(title));
CREATE TABLE shop.coupon_sale PARTITION OF shop.coupon FOR VALUES IN ('sale');
CREATE INDEX ON shop.coupon USING hash (percent shop.int_ops);
CREATE INDEX ON shop.coupon USING gin (to_tsvector('shop.search', title));
INSERT INTO shop.coupon VALUES ('TEN', ' Sale', 10);
CREATE UNIQUE INDEX item_name ON shop.item (shop.folded(name));
INSERT INTO shop.item (name) VALUES (' Spoon');
CREATE STATISTICS shop.item_stats ON shop.folded(name), (stock + 1) FROM shop.item;
SET ROLE clerk;
GRANT INSERT ON shop.orders TO trainee;
RESET ROLE;
END
}

# Whoever executes CREATE TABLE on this node waits, until the returned session ends its transaction.
sub pause_on
{
	my ($node) = @_;
	$node->sql(<<'END');
CREATE SCHEMA pause;
CREATE TABLE pause.sign ();
CREATE FUNCTION pause.here() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    WHILE EXISTS (SELECT FROM pg_locks l JOIN pg_class c ON c.oid = l.relation WHERE relname = 'sign' AND mode = 'RowShareLock') LOOP
        PERFORM pg_sleep(0.02);
    END LOOP;
END $$;
CREATE EVENT TRIGGER pause ON ddl_command_start WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION pause.here();
ALTER EVENT TRIGGER pause ENABLE ALWAYS;
END
	my $brake = $node->session;
	$brake->query('BEGIN; LOCK pause.sign IN ROW SHARE MODE');
	return $brake;
}

# pg_dump's output with these options, without what differs between any two dumps.
sub dump_of
{
	my ($node, @options) = @_;
	open(my $from, '-|', $node->command("$PaxosCluster::BINDIR/pg_dump", '-d', $node->conninfo, @options)) or die "pg_dump: $!\n";
	my $dump = do { local $/ = undef; <$from> };
	close $from or die "pg_dump has failed\n";
	return $dump =~ s/^\\(?:un)?restrict .*\n//mgr;
}

1;
