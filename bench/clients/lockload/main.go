// Load on the locks, leases and watches of etcd for bench/workloads/locks and bench/workloads/changes.  Modes, arguments and output are those of
// paxos.c; SERVERS are endpoints.
//
// What a client does is what etcd's own package "concurrency" does: a session is a lease that it keeps,
// a mutex the oldest key under a prefix.  Commands are entries of the log.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.uber.org/zap"
)

const (
	hold    = 20 * time.Millisecond // a holder keeps the lock so long: the other one waits by then
	keepers = 16                    // connections over which sessions are kept
)

var (
	servers []string
	ctx     = context.Background()
)

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "lockload:", err)
		os.Exit(1)
	}
}

func number(s string) int {
	n, err := strconv.Atoi(s)
	must(err)
	return n
}

func connect(i int) *clientv3.Client {
	quiet := zap.NewProductionConfig()
	quiet.Level = zap.NewAtomicLevelAt(zap.FatalLevel)
	c, err := clientv3.New(clientv3.Config{
		Endpoints: []string{servers[i%len(servers)]}, DialTimeout: 30 * time.Second, LogConfig: &quiet})
	must(err)
	return c
}

func commands(c *clientv3.Client) uint64 {
	status, err := c.Status(ctx, servers[0])
	must(err)
	return status.RaftIndex
}

func mutex(c *clientv3.Client, name string) *concurrency.Mutex {
	session, err := concurrency.NewSession(c, concurrency.WithTTL(15))
	must(err)
	return concurrency.NewMutex(session, name)
}

type line struct {
	what string
	took time.Duration
}

func write(path string, all [][]line) {
	f, err := os.Create(path)
	must(err)
	w := bufio.NewWriter(f)
	for _, lines := range all {
		for _, l := range lines {
			fmt.Fprintln(w, l.what, l.took.Microseconds())
		}
	}
	must(w.Flush())
	must(f.Close())
}

func pairs(put bool, clients int, seconds, warmup float64, path string) {
	const (
		warming = iota
		measuring
		ending
	)
	var phase int64
	var ready, all sync.WaitGroup
	lines := make([][]line, clients)
	for i := 0; i < clients; i++ {
		ready.Add(1)
		all.Add(1)
		go func(i int) {
			defer all.Done()
			c := connect(i)
			name := fmt.Sprintf("bench/%d", i)
			m := mutex(c, name)
			ready.Done()
			for {
				before := atomic.LoadInt64(&phase)
				began := time.Now()
				if put {
					_, err := c.Put(ctx, name, "1")
					must(err)
				} else {
					must(m.Lock(ctx))
				}
				had := time.Now()
				if !put {
					must(m.Unlock(ctx))
				}
				switch after := atomic.LoadInt64(&phase); {
				case after == ending:
					return
				case before == measuring && put:
					lines[i] = append(lines[i], line{"put", had.Sub(began)})
				case before == measuring:
					lines[i] = append(lines[i], line{"acquire", had.Sub(began)}, line{"release", time.Since(had)})
				}
			}
		}(i)
	}
	ready.Wait()
	time.Sleep(time.Duration(warmup * float64(time.Second)))
	atomic.StoreInt64(&phase, measuring)
	time.Sleep(time.Duration(seconds * float64(time.Second)))
	atomic.StoreInt64(&phase, ending)
	all.Wait()
	write(path, lines)
}

func handover(rounds int, path string) {
	var releasedAt int64
	var all sync.WaitGroup
	start := time.Now()
	lines := make([][]line, 2)
	for i := 0; i < 2; i++ {
		all.Add(1)
		go func(i int) {
			defer all.Done()
			m := mutex(connect(i), "bench/turns")
			for j := 0; j < rounds; j++ {
				must(m.Lock(ctx))
				had := time.Since(start)
				if released := atomic.LoadInt64(&releasedAt); released != 0 && j > 1 {
					lines[i] = append(lines[i], line{"handover", had - time.Duration(released)})
				}
				time.Sleep(hold)
				atomic.StoreInt64(&releasedAt, int64(time.Since(start)))
				must(m.Unlock(ctx))
			}
		}(i)
	}
	all.Wait()
	write(path, lines)
}

func queue(clients int) {
	first := connect(0)
	holder := mutex(first, "bench/queue")
	must(holder.Lock(ctx))
	waiters := make([]*concurrency.Mutex, clients)
	var all sync.WaitGroup
	for i := range waiters {
		waiters[i] = mutex(connect(i), "bench/queue")
	}
	for _, m := range waiters {
		all.Add(1)
		go func(m *concurrency.Mutex) {
			defer all.Done()
			must(m.Lock(ctx))
			must(m.Unlock(ctx))
		}(m)
	}
	for {
		r, err := first.Get(ctx, "bench/queue/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		must(err)
		if int(r.Count) > clients {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	before := commands(first)
	time.Sleep(3 * time.Second)
	waited := commands(first)
	began := time.Now()
	must(holder.Unlock(ctx))
	all.Wait()
	took := time.Since(began)
	fmt.Println(took.Microseconds(), waited-before, commands(first)-waited)
}

func sessions(n, seconds, ttl int) {
	first := connect(0)
	var all sync.WaitGroup
	var alive int64
	for i := 0; i < keepers; i++ {
		all.Add(1)
		go func(i int) {
			defer all.Done()
			c := connect(i)
			for j := i; j < n; j += keepers {
				lease, err := c.Grant(ctx, int64(ttl))
				must(err)
				kept, err := c.KeepAlive(ctx, lease.ID)
				must(err)
				atomic.AddInt64(&alive, 1)
				go func() {
					for range kept {
					}
					atomic.AddInt64(&alive, -1)
				}()
			}
		}(i)
	}
	all.Wait()
	time.Sleep(time.Duration(ttl) * time.Second / 3) // what was written for them goes to disk
	fmt.Println("begin", commands(first))
	time.Sleep(time.Duration(seconds) * time.Second)
	fmt.Println("end", commands(first), atomic.LoadInt64(&alive))
}

func watch(watchers, writes int, path string) {
	var writtenAt, n int64
	var all sync.WaitGroup
	start := time.Now()
	first := connect(0)
	lines := make([][]line, watchers)
	for i := 0; i < watchers; i++ {
		all.Add(1)
		go func(i int) {
			defer all.Done()
			c := connect(1 + i%(len(servers)-1))
			changes := c.Watch(ctx, "bench/watched", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
			<-changes // it watches
			atomic.AddInt64(&n, 1)
			for j := 1; j <= writes; j++ {
				r := <-changes
				must(r.Err())
				if len(r.Events) != 1 || string(r.Events[0].Kv.Value) != strconv.Itoa(j) {
					must(fmt.Errorf("a change was missed"))
				}
				took := time.Since(start) - time.Duration(atomic.LoadInt64(&writtenAt))
				lines[i] = append(lines[i], line{"seen", took})
				if atomic.AddInt64(&n, 1) == int64(watchers) {
					lines[i] = append(lines[i], line{"seen-by-all", took})
				}
			}
			must(c.Close())
		}(i)
	}
	for j := 0; j <= writes; j++ {
		for atomic.LoadInt64(&n) < int64(watchers) {
			time.Sleep(200 * time.Microsecond)
		}
		if j == writes {
			break
		}
		if j == 0 {
			fmt.Println("begin")
			time.Sleep(500 * time.Millisecond) // somebody looks what the servers have spent until now
		}
		time.Sleep(hold)
		atomic.StoreInt64(&n, 0)
		atomic.StoreInt64(&writtenAt, int64(time.Since(start)))
		_, err := first.Put(ctx, "bench/watched", strconv.Itoa(j+1))
		must(err)
	}
	all.Wait()
	write(path, lines)
}

func main() {
	if len(os.Args) < 4 {
		must(fmt.Errorf("see the head of bench/clients/lockload/paxos.c"))
	}
	servers = strings.Split(os.Args[2], ",")
	args := os.Args[3:]
	switch os.Args[1] {
	case "put", "pairs":
		seconds, err := strconv.ParseFloat(args[1], 64)
		must(err)
		warmup, err := strconv.ParseFloat(args[2], 64)
		must(err)
		pairs(os.Args[1] == "put", number(args[0]), seconds, warmup, args[3])
	case "handover":
		handover(number(args[0]), args[1])
	case "queue":
		queue(number(args[0]))
	case "sessions":
		sessions(number(args[0]), number(args[1]), number(args[2]))
	case "watch":
		watch(number(args[0]), number(args[1]), args[2])
	default:
		must(fmt.Errorf("no such mode"))
	}
}
