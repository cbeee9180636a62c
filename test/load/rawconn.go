//go:build linux

package main

import (
	"fmt"
	"path/filepath"
	"syscall"
)

// measureRawConn compares the program with one that was built without sockets.WrapRaw, through nginx.
func measureRawConn(dir string) error {
	b, err := startBench(dir)
	if err != nil {
		return err
	}
	var running processes
	defer running.stop()
	var subjects []*subject
	for i, built := range []string{*withoutRawConn, *program} {
		e, err := startEstate(built, filepath.Join(dir, fmt.Sprint("rawconn", i)))
		defer e.stop(syscall.SIGKILL)
		if err != nil {
			return err
		}
		if err := e.useAll(e.bearers, 0); err != nil {
			return err
		}
		address, err := b.startGateway(&running, "nginx", e.authorizer())
		if err != nil {
			return err
		}
		subjects = append(subjects, newSubject(filepath.Base(built), nil, e.pids(), checks(address, "/orders", e.bearers)))
	}
	without, with, n := subjects[0], subjects[1], (*connections)[0]
	with.limit = without
	fmt.Print("\nthrough nginx:")
	if err := compareAt(*connections, without, with); err != nil {
		return err
	}
	atLeast(1.1, with.ratio(without, n), "nginx, %d connections: with / without rawconn", n)
	return nil
}
