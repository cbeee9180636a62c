//go:build linux

package main

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// regionsApart is the round trip to a distant region.
const regionsApart = 50 * time.Millisecond

// regions is a cluster with one node in a second region.
type regions struct {
	*cluster
	distant         atomic.Pointer[process] // nil until the leader is known
	distantPID      int                     // is set before distant
	within, between *link
}

// linkTo routes the connections to a node. All come from one address, so only the owner of the other
// socket tells which region a connection comes from.
func (r *regions) linkTo(target *process) route {
	return func(conn net.Conn) func() *link {
		isDistant := sync.OnceValue(func() bool { return r.distant.Load() == target || hasDialed(r.distantPID, conn) })
		return func() *link {
			if r.distant.Load() != nil && isDistant() {
				return r.between
			}
			return r.within
		}
	}
}

// hasDialed reports whether the process has the other end of a connection on loopback.
func hasDialed(pid int, conn net.Conn) bool {
	sockets, _ := os.ReadFile("/proc/net/tcp")
	ends := fmt.Sprintf(`:%04X \w+:%04X 01 (?:\S+ +){5}(\d+)`, conn.RemoteAddr().(*net.TCPAddr).Port, conn.LocalAddr().(*net.TCPAddr).Port)
	inode := regexp.MustCompile(ends).FindSubmatch(sockets)
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	return inode != nil && slices.ContainsFunc(files, func(file string) bool {
		target, _ := os.Readlink(file)
		return target == fmt.Sprintf("socket:[%s]", inode[1])
	})
}

// operation is a request, and the status that a healthy cluster responds with.
type operation struct {
	name    string
	request func() []byte
	status  int
}

// try sends the operation once, on a new connection, and returns the status.
func (o operation) try(url string) (int, error) {
	conn, err := dial(url)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	status, _, err := conn.ask(o.request())
	return status, err
}

// expect is try, but fails on any other status than the operation's.
func (o operation) expect(url string) error {
	status, err := o.try(url)
	if err == nil && status != o.status {
		err = fmt.Errorf("%s: %s responds with %d, not %d", o.name, url, status, o.status)
	}
	return err
}

// at prepares clients that keep their connection to a node.
func (o operation) at(p *process) func() (client, error) {
	return func() (client, error) {
		conn, err := dial(p.url)
		return client{close: func() { _ = conn.Close() }, do: func() error {
			status, body, err := conn.ask(o.request())
			if err == nil && status != o.status {
				err = fmt.Errorf("%s: %d: %s", o.name, status, body)
			}
			return err
		}}, err
	}
}

// measure prints what clients see in each region, with the distant node as a voter and as a read replica.
func (r *regions) measure(leader, follower *process) error {
	tokens, err := r.newTokens(1, func(int) string { return tokenPath })
	if err != nil {
		return err
	}
	deleted, err := r.newAccount("apps/retired", 1)
	if err != nil {
		return err
	}
	if _, err := r.do(http.MethodDelete, leader.url+deleted.paths[0], ""); err != nil {
		return err
	}
	const path = "/_jeton/auth?account=*"
	operations := []operation{
		{"valid check", func() []byte { return request(http.MethodGet, path, "Bearer "+tokens[0]) }, http.StatusOK},
		{"refusal", func() []byte { return request(http.MethodGet, path, deleted.bearers[0]) }, http.StatusUnauthorized},
		{"create", func() []byte { return request(http.MethodPost, tokenPath+randomName(), asElastic) }, http.StatusOK},
		{"revocation", func() []byte { return request(http.MethodPut, userPath+"/_disable", asElastic) }, http.StatusOK},
	}
	if err := r.measureWith("voter", leader, follower, operations); err != nil {
		return err
	}
	demote := fmt.Sprintf("/_jeton/nodes/node%d/_demote", slices.Index(r.nodes, r.distant.Load()))
	if _, err := r.do(http.MethodPost, leader.url+demote, ""); err != nil {
		return err
	}
	return r.measureWith("read replica", leader, follower, operations)
}

func (r *regions) measureWith(role string, leader, follower *process, operations []operation) error {
	fmt.Printf("\n%-34s", fmt.Sprintf("a %s %v away; median ms", role, regionsApart))
	for _, o := range operations {
		fmt.Printf(" %16s", o.name)
	}
	for i, p := range []*process{leader, follower, r.distant.Load()} {
		fmt.Printf("\n%-34s", []string{"at the leader", "at a near follower", "at the distant " + role}[i])
		for _, o := range operations {
			median, err := loneMedian(o.at(p), regionsApart)
			if err != nil {
				return err
			}
			fmt.Printf(" %16.1f", median)
		}
	}
	if err := r.measureCut(leader, operations); err != nil {
		return err
	}
	if now, _, err := r.roles(); err != nil || now != leader {
		return errors.Join(err, errors.New("the leader has changed, so the figures are wrong; measure again"))
	}
	return nil
}

// measureCut cuts the link between the regions, and restores it when the distant node has no lease.
// The first of the operations is the valid check.
func (r *regions) measureCut(leader *process, operations []operation) error {
	distant, check := r.distant.Load(), operations[0]
	once := func(name string, p *process) error {
		fmt.Printf("\n%-34s", name)
		for _, o := range operations {
			began := time.Now()
			status, err := o.try(p.url)
			if err != nil {
				return err
			}
			fmt.Printf(" %16s", fmt.Sprintf("%d in %.1f", status, time.Since(began).Seconds()*1000))
		}
		return nil
	}
	r.between.cut.Store(true)
	cut, accepted := time.Now(), make(chan time.Duration, 1)
	go func() {
		var last time.Duration
		for ; time.Since(cut) < time.Minute && check.expect(distant.url) == nil; time.Sleep(10 * time.Millisecond) {
			last = time.Since(cut)
		}
		accepted <- last
	}()
	err := once("cut: at the leader, at once", leader)
	lasted := <-accepted
	if err := errors.Join(err, once("  at the leader, later", leader), once("  at the distant node, later", distant)); err != nil {
		return err
	}
	r.between.cut.Store(false)
	restored := time.Now()
	if err := eventually(func() error { return check.expect(distant.url) }); err != nil {
		return err
	}
	fmt.Printf("\nthe distant node accepted tokens for %.1f s of the cut, and again %.1f s after its end\n", lasted.Seconds(), time.Since(restored).Seconds())
	return nil
}
