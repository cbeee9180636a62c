package cluster

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
)

// Readiness says whether the guards and proxies would keep working after a switch to the next CA.
type Readiness struct {
	// Lacking has those that lack the next CA, or do not say. Before a rotation is prepared, nobody has it.
	Lacking []client.Instance `json:"lacking_next_ca"`
	// Incomplete has a sentence for each reason why further ones may lack it.
	Incomplete []string `json:"incomplete"`
}

// mayReturn is how long a guard that is lost may just be between two nodes.
const mayReturn = time.Minute

// isAwaited leaves out a replaced pod, which would never become ready.
func isAwaited(i client.Instance) bool {
	if i.State != "lost" {
		return i.State == "connected"
	}
	return i.Kind == "guard" && (i.LastGuard || i.OutageUntil != 0 || time.Since(time.UnixMilli(i.LastContact)) < mayReturn)
}

// ReadinessOf asks a node for the fleet.
func ReadinessOf(ctx context.Context, c *cli.Client) Readiness {
	list, err := c.API.Fleet(ctx)
	if err != nil {
		return Readiness{[]client.Instance{}, []string{"the guards and proxies were not checked: " + c.Explained(err).Error()}}
	}
	ready := func(i client.Instance) bool { return !isAwaited(i) || i.Trusts == "next" || i.Trusts == "other" }
	return Readiness{slices.DeleteFunc(list.Instances, ready), unseen(list)}
}

// unseen returns the reasons why the cluster may have further instances. The result is never nil.
func unseen(list client.Fleet) []string {
	reasons := append([]string{}, gaps(list)...)
	if list.OwnOnly {
		reasons = append(reasons, "you may see only the guards and proxies of your own accounts")
	}
	return reasons
}

// Ready reports whether every guard and proxy is known to be ready.
func (r Readiness) Ready() bool { return len(r.Lacking)+len(r.Incomplete) == 0 }

// Write names those that are not ready, and what it cannot know.
func (r Readiness) Write(w io.Writer) error {
	if r.Ready() {
		fmt.Fprintln(w, "No guard or proxy lacks the next CA.")
	}
	if len(r.Lacking) > 0 {
		fmt.Fprint(w, "These guards and proxies lack the next CA, or do not say. Without it, they fail after the switch.\n\n")
		if err := writeInstances(w, r.Lacking, true); err != nil {
			return err
		}
		fmt.Fprintln(w)
	}
	for _, reason := range r.Incomplete {
		fmt.Fprintf(w, "The list may be incomplete: %s.\n", cli.Visible(reason))
	}
	return cli.Text("Gateways and other clients are not visible, so check them yourself.\n")(w)
}
