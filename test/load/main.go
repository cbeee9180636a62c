//go:build linux

// Command load measures a cluster of three processes beside the limits of the same machine:
// empty servers, bare Raft, HAProxy verifying JWTs and, on request, oauth2-proxy and etcd. Compare the ratios, not the rates.
//
//	make load
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// parts are measured in this order, those from state to failover on one cluster.
// peers is one table of guards.
var parts = []string{"gateway", "workload", "services", "rawconn", "guards", "peers", "checks", "proxy", "path", "tls", "release", "greedy", "outages", "herd", "stampede", "fleet", "overload", "audit", "state", "idle", "compare", "flood", "authenticate", "create", "snapshot", "failover", "distance"}

// busyTokens is how many tokens the clients use in turn, unless a measurement says otherwise.
const busyTokens = 1000

var (
	program = flag.String("program", "bin/jeton", "measure this `program`")
	nodes   = flag.Int("nodes", 3, "how many processes")
	clients = numbersFlag("clients", []int{1, 16, 64, 256}, "how many clients send requests, in turn")
	only    = flag.String("only", strings.Join(parts, ","), "measure only these `parts`")
	fill    = flag.Int("tokens", 100_000, "how many tokens the cluster has at first")
	idle    = flag.Duration("idle", 20*time.Second, "for how long to measure the cluster without requests")
	guesses = flag.Int("guesses", 2000, "how many wrong secrets a flood has each second")
	kills   = flag.Int("kills", 5, "how often to kill the leader, and to stop it")
	losses  = flag.String("failover-rows", "", "measure only the rows of the part failover that contain this `text`, such as lags")
	turns   = flag.Int("turns", 7, "how many turns each measurement of a rate gets")
	lasts   = flag.Duration("time", time.Second, "how long a turn lasts")
	etcd    = flag.String("etcd", "", "measure this `program` too")

	gateways    = flag.String("gateways", "nginx,haproxy,caddy", "measure through these `programs`")
	connections = numbersFlag("connections", []int{16, 64}, "how many clients a gateway has, in turn")
	inUse       = flag.Duration("in-use", 70*time.Second, "for how long to watch the memory while all tokens are used; nodes record uses once a minute")
	oauth2Proxy = flag.String("oauth2-proxy", "", "measure this `program` too, behind nginx and as a proxy")

	crowd        = flag.Int("guards", 100, "time revocations with this many guards, and with ten times as many")
	guardProfile = flag.String("guard-profile", "", "write a CPU profile of the handler behind a Guard, or of the guards of the part overload, to this `file`")

	herdSize    = flag.Int("herd", 3000, "how many idle guards the part herd has, and the part fleet when it loses a node; the part tls has at most 1900")
	herdProgram = flag.String("herd-program", "bin/herd", "run idle guards with this `program`")
	fleetSize   = flag.Int("fleet", 30_000, "the most guards that the part fleet tries")
	proxies     = flag.Int("proxies", 500, "how many idle proxies the part fleet has")

	overloadOnly   = flag.String("overload-rows", "", "measure only these `rows` of the part overload, such as pause,gateway")
	overloadGuards = flag.Int("overload-guards", 200, "how many guards the part overload has; its calls and idle guards scale with this number")

	latest = flag.String("latest", "", "the `directory` with the programs of the latest release")

	withoutRawConn = flag.String("without-rawconn", "", "compare with this `program`, built with the tag norawconn")
)

func main() {
	serveLimit(os.Args[1:])
	flag.Parse()
	dir, err := os.MkdirTemp("", "jeton-load-")
	if err == nil {
		err = measure(dir)
		printAims()
	}
	_ = os.RemoveAll(dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func measure(dir string) error {
	if err := checkFlags(); err != nil {
		return err
	}
	if wanted("gateway") {
		if err := measureGateways(dir); err != nil {
			return fmt.Errorf("gateway: %w", err)
		}
	}
	if wanted("workload") {
		if err := measureWorkloads(dir); err != nil {
			return fmt.Errorf("workload: %w", err)
		}
	}
	if wanted("services") {
		if err := measureServices(dir); err != nil {
			return fmt.Errorf("services: %w", err)
		}
	}
	if wanted("rawconn") && *withoutRawConn != "" {
		if err := measureRawConn(dir); err != nil {
			return fmt.Errorf("rawconn: %w", err)
		}
	}
	if wanted("guards") || wanted("peers") {
		if err := measureGuards(filepath.Join(dir, "guards")); err != nil {
			return fmt.Errorf("guards: %w", err)
		}
	}
	for _, part := range []struct {
		name    string
		measure func(dir string) error
	}{
		{"checks", measureChecks}, {"proxy", measureCallersProxy}, {"path", measurePath}, {"tls", measureAutoTLS}, {"release", measureHeadlines},
		{"greedy", measureGreed}, {"outages", measureOutages}, {"herd", measureHerds}, {"stampede", measureStampedes}, {"fleet", measureFleet},
		{"overload", measureOverload}, {"audit", measureAuditSizes},
	} {
		if !wanted(part.name) {
			continue
		}
		if err := part.measure(filepath.Join(dir, part.name)); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	if slices.ContainsFunc(parts[slices.Index(parts, "state"):len(parts)-1], wanted) {
		if err := measureCluster(dir); err != nil {
			return err
		}
	}
	if wanted("distance") {
		if err := measureDistance(filepath.Join(dir, "distance")); err != nil {
			return fmt.Errorf("distance: %w", err)
		}
	}
	return nil
}

func measureCluster(dir string) error {
	c := newCluster(dir, *nodes)
	defer c.stop(syscall.SIGKILL)
	if err := c.start(); err != nil {
		return err
	}
	tokens, err := measureFill(c)
	if err == nil && wanted("state") {
		err = measureState(c)
	}
	if err != nil {
		return err
	}
	busy := tokens[:min(len(tokens), busyTokens)]
	empty, err := startEmptyHandler(dir)
	if err != nil {
		return err
	}
	var others rivals
	if *etcd != "" {
		if others.etcd, err = startEtcd(dir, *nodes); err != nil {
			return err
		}
	}
	if *latest != "" && (wanted("authenticate") || wanted("create")) {
		defer others.stopBaseline()
		if err := others.startBaseline(filepath.Join(dir, "baseline")); err != nil {
			return err
		}
	}
	for _, part := range []struct {
		name    string
		measure func() error
	}{
		{"idle", func() error { return measureIdle(c, others.etcd) }},
		{"compare", func() error { return measureComparisons(c, busy) }},
		{"flood", func() error { return measureFlood(c, empty, busy) }},
		{"authenticate", func() error { return measureAuthentications(c, empty, others, tokens) }},
		{"create", func() error { return measureWrites(c, others, dir) }},
		{"snapshot", func() error { return measureSnapshots(c) }},
		{"failover", func() error { return measureFailover(c, tokens[0]) }},
	} {
		if !wanted(part.name) {
			continue
		}
		if err := part.measure(); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return nil
}

func wanted(part string) bool { return slices.Contains(strings.Split(*only, ","), part) }

func checkFlags() error {
	for part := range strings.SplitSeq(*only, ",") {
		if !slices.Contains(parts, part) {
			return fmt.Errorf("-only: there is no part %q; choose from %s", part, strings.Join(parts, ","))
		}
	}
	if _, err := wantedOverloadRows(); err != nil {
		return err
	}
	if min(*nodes, *fill, *guesses, *kills, *turns, *crowd, *herdSize, *fleetSize, *proxies, *overloadGuards) < 1 || min(*idle, *lasts) <= 0 {
		return errors.New("numbers and times must be positive; use -only to leave parts out")
	}
	return nil
}

func numbersFlag(name string, value []int, usage string) *[]int {
	flag.Func(name, usage+" (default "+strings.ReplaceAll(strings.Trim(fmt.Sprint(value), "[]"), " ", ",")+")", func(text string) error {
		value = nil
		for word := range strings.SplitSeq(text, ",") {
			n, err := strconv.Atoi(word)
			if err != nil || n < 1 {
				return errors.New("give positive numbers, separated by commas")
			}
			value = append(value, n)
		}
		return nil
	})
	return &value
}
