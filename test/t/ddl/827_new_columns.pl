# ADD COLUMN gives rows, defaults and names what PostgreSQL gives them, also beside other clauses and in tables that have the column
# already.  Afterwards all nodes have the same schema and rows.
use strict;
use warnings;
use PaxosPlain;
use Test::More;

my $c = PaxosPlain::cluster('clerk');
my ($n1, $n2) = $c->nodes;
my $DEFAULTS = 'SELECT adrelid::regclass::text, attname, pg_get_expr(adbin, adrelid) FROM pg_attrdef'
  . q{ JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) JOIN pg_class c ON c.oid = adrelid WHERE relnamespace = 'public'::regnamespace ORDER BY 1, 2};

PaxosPlain::same_output($n1, 'a child keeps the default of its own column', <<"SQL");
CREATE DOMAIN day AS date DEFAULT current_date
CREATE TABLE animal (id int, again date)
CREATE TABLE cat (drawn int DEFAULT 7, seen date DEFAULT '2000-01-01', born day DEFAULT '2001-01-01', bare date, again date DEFAULT '2002-01-01') INHERITS (animal)
CREATE TABLE kitten () INHERITS (cat)
CREATE TABLE dog () INHERITS (animal)
INSERT INTO cat VALUES (1)
INSERT INTO dog VALUES (2)
ALTER TABLE animal ADD drawn int DEFAULT (random() * 0)::int + 1
ALTER TABLE animal ADD seen date DEFAULT current_date, ADD born day, ADD bare date DEFAULT current_date
ALTER TABLE animal DROP again, ADD again date DEFAULT current_date
INSERT INTO kitten (id) VALUES (3)
INSERT INTO dog (id) VALUES (4)
SELECT id, drawn, seen > '2020-01-01', born > '2020-01-01', bare > '2020-01-01', again > '2020-01-01' FROM animal ORDER BY 1
$DEFAULTS
DROP TABLE animal CASCADE
SQL

PaxosPlain::same_output($n2, 'existing rows get the default of ADD COLUMN, not that of SET DEFAULT', <<"SQL");
CREATE TABLE account (id int PRIMARY KEY)
INSERT INTO account VALUES (1)
ALTER TABLE account ADD active bool NOT NULL DEFAULT true, ALTER active SET DEFAULT false
ALTER TABLE account ADD opened date, ALTER opened SET DEFAULT current_date
ALTER TABLE account ALTER seen SET DEFAULT '2000-01-01', ADD seen date DEFAULT current_date
ALTER TABLE account ADD drawn int DEFAULT (random() * 0)::int + 1, ALTER drawn SET DEFAULT 2
ALTER TABLE account ADD rank int DEFAULT 1, ALTER rank SET DEFAULT NULL
ALTER TABLE account ADD number serial, ALTER number SET DEFAULT 9
INSERT INTO account VALUES (2)
SELECT id, active, opened IS NULL, seen > '2020-01-01', drawn, rank, number FROM account ORDER BY 1
$DEFAULTS
SQL

PaxosPlain::same_output($n1, 'a new constraint gets the name of one that goes with a dropped column', <<'SQL');
CREATE TABLE entry (id int PRIMARY KEY, a int REFERENCES account, b int UNIQUE, c int CHECK (c > 0), d int, UNIQUE (id) INCLUDE (d))
ALTER TABLE entry DROP a, ADD a int REFERENCES account
ALTER TABLE entry DROP b, ADD b int UNIQUE
ALTER TABLE entry DROP c, ADD c int CHECK (c > 1)
ALTER TABLE entry DROP d, ADD d int, ADD UNIQUE (id) INCLUDE (d)
ALTER TABLE entry ADD CONSTRAINT entry_c_check CHECK (b > 1), ALTER c DROP DEFAULT, DROP c
ALTER TABLE entry DROP b, ADD CHECK (b > 2)
ALTER TABLE entry DROP id, ADD id int PRIMARY KEY
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'entry'::regclass ORDER BY 1
SQL
PaxosPlain::same_contents($c, 'altered');

done_testing();
