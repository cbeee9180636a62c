package node

import (
	"cmp"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/internal/codes"
	"jeton/internal/overload"
	"jeton/internal/system/logthrottle"
)

// lastingLateness is for how long a node must have been late before `jeton status` warns. Any node is late for a
// moment now and then.
const lastingLateness = 5 * time.Second

// runGate starts to measure the node's lateness.
func (n *Node) runGate() error {
	yield, release, err := n.opts.Machine.Yielder()
	if err != nil {
		return fmt.Errorf("cannot open a pipe: %w", err)
	}
	n.gate = overload.New()
	var logged logthrottle.Throttle
	n.gate.OnShed = func(class overload.Class, party overload.Party) {
		if logged.Due(logthrottle.Others) { // a sample is enough, because the queues shed the busiest party first
			n.log.Warn("this node is overloaded, and sheds the work of a team or an address; see docs/operate/overload.md",
				"class", class.String(), "from", cmp.Or(party.Team, party.Source))
		}
	}
	n.background.Go(func() {
		defer release()
		n.gate.Run(n.ctx, yield)
	})
	return nil
}

func (n *Node) latenessWarning() codes.Problem {
	late := n.gate.Lateness()
	if late.Lasted < lastingLateness {
		return codes.Problem{}
	}
	return codes.ProblemLate.At(n.Name(), fmt.Sprintf("%s has been late for %v, recently by up to %v: it is overloaded, lacks CPU time or was paused",
		n.Name(), late.Lasted.Round(time.Second), late.Recent.Round(time.Millisecond)), "see docs/operate/overload.md")
}

func overloadNumbers() []nodeNumber {
	numbers := []nodeNumber{
		{name: "jeton_lateness_seconds", help: "The longest time that work has waited for this node in about the last two seconds; 0 if that is below 50 ms.", kind: prometheus.GaugeValue, always: true, of: func(r reading) float64 { return r.lateness.Recent.Seconds() }},
		{name: "jeton_stalled_seconds_total", help: "Time in which this node kept even renewals waiting for 50 ms or more, because it was paused or lacked CPU time.", kind: prometheus.CounterValue, always: true, of: func(r reading) float64 { return r.lateness.Stalled.Seconds() }},
	}
	for class := range overload.NumClasses {
		numbers = append(numbers, nodeNumber{
			name: "jeton_overload_sheds_total", help: "Requests and TLS handshakes that this node refused while it was late, because they had waited for too long or their clients had gone.",
			label: "class", value: class.String(), kind: prometheus.CounterValue, always: true, of: func(r reading) float64 { return float64(r.shed[class]) },
		})
	}
	return numbers
}
