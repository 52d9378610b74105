-- The learner keeps expressions by their text (src/features/keyed/expression.c): what is kept gives what reading it anew gives.
\set SHOW_CONTEXT never

-- one text, tables of other types
CREATE TABLE numbers (id int PRIMARY KEY, a int, b int) USING paxos;
CREATE TABLE words (id int PRIMARY KEY, a text, b text) USING paxos;
INSERT INTO numbers VALUES (1, 7, 0);
INSERT INTO words VALUES (1, 'seven', '');
UPDATE numbers SET b = a WHERE id = 1 RETURNING b;
UPDATE words SET b = a WHERE id = 1 RETURNING b;

-- one text, before and after the table has changed
ALTER TABLE numbers ALTER a TYPE numeric, ALTER b TYPE numeric;
UPDATE numbers SET a = 7.5 WHERE id = 1;
UPDATE numbers SET b = a WHERE id = 1 RETURNING b;

-- an expression that has failed works for the next row
INSERT INTO numbers VALUES (2, 0, 0);
UPDATE numbers SET b = round(15 / a) WHERE id = 2 RETURNING b;
UPDATE numbers SET b = round(15 / a) WHERE id = 1 RETURNING b;

-- the position is another one each time
UPDATE numbers SET b = paxos_position() WHERE id = 1 RETURNING b AS first \gset
UPDATE numbers SET b = paxos_position() WHERE id = 1;
SELECT b > :first AS newer FROM numbers WHERE id = 1;

-- more expressions than are kept: one after the other, and in one operation
UPDATE numbers SET a = 0, b = 0 WHERE id = 1;
\set ECHO none
SELECT format('UPDATE numbers SET a = a + %s, b = b + 1 WHERE id = 1', i) FROM generate_series(1, 200) i \gexec
SELECT 'UPDATE numbers SET a = a + 1, b = b + 1 WHERE id = 1 AND ' || string_agg('b <> ' || i, ' AND ') FROM generate_series(1, 199) i \gexec
SELECT 'UPDATE numbers SET a = a + 1, b = b + 1 WHERE id = 1 AND ' || string_agg('b <> ' || i, ' AND ') FROM generate_series(1, 201) i \gexec
\set ECHO all
SELECT a = 20101 AS each_sum, b = 201 AS each_condition FROM numbers WHERE id = 1;

DROP TABLE numbers, words;
