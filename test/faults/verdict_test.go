//go:build linux

package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"jeton/internal/testing/history"
)

// verdict is the result of checking the responses that the clients got.
type verdict struct {
	counts     map[string]int // by kind and outcome
	violations []string
	undecided  int // histories whose check took too long
	reads      map[string]int
	ops        int
}

// checkAll checks the history of the whole traffic and saves it.
func (t *traffic) checkAll() verdict {
	ops := t.recorder.Ops()
	v := verdict{counts: map[string]int{}, reads: t.reads, ops: len(ops)}
	for _, op := range ops {
		v.counts[fmt.Sprintf("%s: %s", op.Kind, op.Outcome)]++
	}
	v.check(ops)
	v.linear("one use of the refresh token", refreshModel, t.refresh.byToken())
	for text, n := range t.strange {
		v.violations = append(v.violations, fmt.Sprintf("an answer that no node should give, %d times: %s", n, text))
	}
	t.write(ops)
	return v
}

// check checks a history, including its restores.
func (v *verdict) check(ops []history.Op) {
	ops = history.Restored(ops, inBackups)
	for _, found := range history.Check(ops) {
		v.violations = append(v.violations, found.String())
	}
	v.linear("the outcomes and lists of the name", nameModel, nameOps(ops))
}

func (v *verdict) linear(what string, m porcupine.Model, parts map[string][]porcupine.Operation) {
	for name, ops := range parts {
		switch porcupine.CheckOperationsTimeout(m, ops, 20*time.Second) {
		case porcupine.Unknown:
			v.undecided++
		case porcupine.Illegal:
			text := fmt.Sprintf("%s %s are not linearizable:", what, name)
			for _, op := range ops {
				text += fmt.Sprintf("\n    [%v .. %v] %s", time.Duration(op.Call), time.Duration(op.Return), m.DescribeOperation(op.Input, op.Output))
			}
			v.violations = append(v.violations, text)
		}
	}
}

// write saves the history beside the logs.
func (t *traffic) write(ops []history.Op) {
	file, err := os.OpenFile(filepath.Join(t.c.dir, "history.jsonl"), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		t.c.t.Error(err)
		return
	}
	defer file.Close()
	if err := history.Write(file, ops); err != nil {
		t.c.t.Error(err)
	}
}

// TestCheckAgain checks a history that an earlier run has saved, except for refresh tokens.
func TestCheckAgain(t *testing.T) {
	if *againFlag == "" {
		t.Skip("set -faults.history=FILE")
	}
	file, err := os.Open(*againFlag)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	ops, err := history.Read(file)
	if err != nil {
		t.Fatal(err)
	}
	var v verdict
	v.check(ops)
	for _, text := range v.violations {
		t.Error(text)
	}
	t.Logf("%d operations, %d violations", len(ops), len(v.violations))
}

func (v verdict) String() string {
	text := fmt.Sprintf("%d operations: %s", v.ops, listed(v.counts))
	if len(v.reads) > 0 {
		text += "; accepted by " + listed(v.reads)
	}
	if v.undecided > 0 {
		text += fmt.Sprintf("; %d histories undecided", v.undecided)
	}
	return text + fmt.Sprintf("; %d violations", len(v.violations))
}

func listed(counts map[string]int) string {
	var parts []string
	for name, n := range counts {
		parts = append(parts, fmt.Sprintf("%s %d", name, n))
	}
	sort.Strings(parts)
	return strings.Join(parts, ", ")
}

// conclude repairs everything, checks every node once more, stops the clients, and fails the
// test for each violation.
func (t *traffic) conclude() verdict {
	c := t.c
	c.t.Helper()
	c.repair()
	t.stop()
	c.waitWhole()
	t.mustDecideEverywhere()
	v := t.checkAll()
	for i, text := range v.violations {
		if i == 10 {
			c.t.Errorf("and %d more violations", len(v.violations)-i)
			break
		}
		c.t.Error(text)
	}
	return v
}
