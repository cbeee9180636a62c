package operations_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// machine is what a test controls and sees of the machine of one node.
type machine struct {
	ahead atomic.Int64
	log   testkit.Log
}

// setClock makes the machine's clock wrong by d.
func (m *machine) setClock(d time.Duration) { m.ahead.Store(int64(d)) }

func (m *machine) now() time.Time { return time.Now().Round(0).Add(time.Duration(m.ahead.Load())) }

// world is a cluster with a machine for each node's name.
type world struct {
	*nodetest.Cluster
	t        *testing.T
	machines sync.Map
}

// start starts a cluster whose upkeep runs many times a second. tune may be nil.
func start(t *testing.T, nodes int, tune func(name string, o *node.Options)) *world {
	t.Helper()
	w := &world{t: t}
	w.Cluster = nodetest.StartWith(t, nodes, nodetest.Options{
		Settings: []string{story.TokenServiceOn},
		Tune: func(name string, o *node.Options) {
			m := w.machine(name)
			o.Now, o.UpkeepInterval, o.Logger = m.now, 50*time.Millisecond, slog.New(slog.NewTextHandler(&m.log, nil))
			if tune != nil {
				tune(name, o)
			}
		},
	})
	return w
}

func (w *world) machine(name string) *machine {
	m, _ := w.machines.LoadOrStore(name, new(machine))
	return m.(*machine)
}

// logs waits until the node has logged the text.
func (w *world) logs(n *nodetest.Node, text string) {
	w.t.Helper()
	w.says(n.Name+"'s log", w.machine(n.Name).log.String, text)
}

// reports waits until what the node reports about the members has all the texts.
func (w *world) reports(n *nodetest.Node, texts ...string) {
	w.t.Helper()
	w.says(n.Name+"'s report", func() string { return n.Do(http.MethodGet, story.Members, "").Body }, texts...)
}

func (w *world) says(what string, read func() string, texts ...string) {
	w.t.Helper()
	w.Eventually(what, func() error {
		said := read()
		for _, text := range texts {
			if !strings.Contains(said, text) {
				return fmt.Errorf("%q is not in: %s", text, said)
			}
		}
		return nil
	})
}

// health waits until the node reports the color.
func (w *world) health(n *nodetest.Node, color string) {
	w.t.Helper()
	w.diagnoses(n, `"status":"`+color+`"`)
}

// diagnoses waits until the cluster's health, as the node reports it, has all the texts.
func (w *world) diagnoses(n *nodetest.Node, texts ...string) {
	w.t.Helper()
	w.says(n.Name+"'s health", func() string { return n.Do(http.MethodGet, story.ClusterHealth, "").Body }, texts...)
}

// measures waits until a metric of the node is between two values.
func (w *world) measures(n *nodetest.Node, metric string, least, most float64) {
	w.t.Helper()
	w.Eventually(metric, func() error {
		if value, exists := story.Numbers(w.t, n)[metric]; !exists || value < least || value > most {
			return fmt.Errorf("it is %v at %s, want %v to %v", value, n.Name, least, most)
		}
		return nil
	})
}
