-- The work of bench/workloads/galera for sysbench: --work=sql or --work=tpcb.
-- sysbench begins an event again that fails for a conflict; its time goes on.

sysbench.cmdline.options = {
	work = {"sql or tpcb", "sql"},
	keys = {"rows of the table bench", 10000},
	branches = {"scale of pgbench's tables", 1},
	log = {"prefix of files with a line for each event, as pgbench writes them", "galera"}
}

local ffi = require("ffi")
ffi.cdef[[
struct bench_timeval { long sec; long usec; };
int gettimeofday(struct bench_timeval *now, void *zone);
]]
local now = ffi.new("struct bench_timeval")

local function now_us()
	ffi.C.gettimeofday(now, nil)
	return tonumber(now.sec) * 1000000 + tonumber(now.usec)
end

local random = sysbench.rand.uniform
local INT = sysbench.sql.type.INT

-- A statement with so many numbers as parameters, as a function of them.
local function prepare(text, n)
	local statement = connection:prepare(text)
	local bound = {}
	for i = 1, n do bound[i] = statement:bind_create(INT) end
	statement:bind_param(unpack(bound))
	statements[#statements + 1] = statement
	return function(...)
		for i = 1, n do bound[i]:set((select(i, ...))) end
		return statement:execute()
	end
end

function thread_init(thread)
	log = assert(io.open(sysbench.opt.log .. "." .. thread, "w"))
	connection = sysbench.sql.driver():connect()
	statements = {}
	update = prepare("UPDATE bench SET v = v + 1 WHERE k = ? AND v >= 0", 1)
	account = prepare("UPDATE pgbench_accounts SET abalance = abalance + ? WHERE aid = ?", 2)
	balance = prepare("SELECT abalance FROM pgbench_accounts WHERE aid = ?", 1)
	teller = prepare("UPDATE pgbench_tellers SET tbalance = tbalance + ? WHERE tid = ?", 2)
	branch = prepare("UPDATE pgbench_branches SET bbalance = bbalance + ? WHERE bid = ?", 2)
	history = prepare("INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) VALUES (?, ?, ?, ?, CURRENT_TIMESTAMP)", 4)
end

local function work()
	if sysbench.opt.work == "sql" then
		update(random(1, sysbench.opt.keys))
		return
	end
	local scale = sysbench.opt.branches
	local aid, bid, tid, delta = random(1, 100000 * scale), random(1, scale), random(1, 10 * scale), random(0, 10000) - 5000
	connection:query("BEGIN")
	account(delta, aid)
	balance(aid):free()
	teller(delta, tid)
	branch(delta, bid)
	history(tid, bid, aid, delta)
	connection:query("COMMIT")
end

function event()
	began = began or now_us()
	work()
	local ended = now_us()
	log:write(string.format("0 0 %d 0 %d %d\n", ended - began, tonumber(now.sec), tonumber(now.usec)))
	began = nil
end

-- What is left of the attempt must not be committed by the next BEGIN.
function sysbench.hooks.before_restart_event()
	connection:query("ROLLBACK")
end

function thread_done()
	for _, statement in ipairs(statements) do statement:close() end
	connection:disconnect()
	log:close()
end
