package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/ops"
)

const (
	podTick = 2 * time.Second
	// podReminder is how often a lasting problem is logged, and the CA published again.
	podReminder = time.Minute
	// majorityLost is how long a deleted pod must see no majority before it has none to protect.
	// On a busy machine, members can miss a request.
	majorityLost = 30 * time.Second
)

// pod does what a StatefulSet cannot do for a Raft cluster. It exists if the setting
// kubernetes.stateful_set is set. No request depends on it, nor on the API server.
type pod struct {
	n   *Node
	api *kubernetesAPI
	set string // the StatefulSet's name

	published   string // the CA certificates in the ConfigMap
	publishedAt time.Time
}

// openPod returns nil outside of a StatefulSet.
func (n *Node) openPod() (*pod, error) {
	set := n.opts.Settings.KubernetesStatefulSet
	if set == "" {
		return nil, nil
	}
	api, err := kubernetesInCluster()
	if err != nil {
		return nil, fmt.Errorf("setting [kubernetes.stateful_set]: %w", err)
	}
	// Plain manifests do not know their namespace, so they could not list these names.
	n.opts.Settings.HTTPCertificateNames = slices.Concat(n.opts.Settings.HTTPCertificateNames, api.ServiceNames(set))
	// A StatefulSet that grows again gives the pod its old volume.
	if n.id.Phase == phaseRemoved {
		n.log.Warn("this node was removed from its cluster, and its StatefulSet runs it again: it joins as a new member")
		err = n.id.replace()
	}
	return &pod{n: n, api: api, set: set}, err
}

// every calls step at each tick, until the node stops.
func (p *pod) every(step func(context.Context)) {
	tick := time.NewTicker(podTick)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			step(p.n.ctx)
		case <-p.n.ctx.Done():
			return
		}
	}
}

// shedClients closes client connections after their next response while the node is not ready.
// A Service sends new connections elsewhere, but leaves established ones where they are.
func (p *pod) shedClients() {
	failed := false
	p.every(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, podTick)
		defer cancel()
		before := failed // one failure may be an election
		failed = p.n.core.Service.Ready(ctx) != nil
		p.n.client.Shed(before && failed)
	})
}

// lead does the leader's part.
func (p *pod) lead() {
	var logged time.Time
	p.every(func(ctx context.Context) {
		if !p.n.Leads() {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, p.n.opts.Settings.RequestTimeout)
		defer cancel()
		err := errors.Join(p.publishCA(ctx), p.removeSurplus(ctx))
		if err != nil && p.n.ctx.Err() == nil && time.Since(logged) > podReminder {
			logged = time.Now()
			p.n.log.Warn("cannot publish the CA or follow the size of the StatefulSet; trying again", "error", err)
		}
	})
}

// hasCAConfigMap reports whether a ConfigMap records that this node's cluster exists.
func (n *Node) hasCAConfigMap() bool {
	return n.pod != nil && n.opts.Settings.KubernetesCAConfigMap != ""
}

// mayBootstrap returns why this node must not form a cluster now, or nil.
func (n *Node) mayBootstrap(ctx context.Context) error {
	if !n.hasCAConfigMap() {
		return nil
	}
	return n.pod.api.CheckNoCA(ctx, n.opts.Settings.KubernetesCAConfigMap)
}

// claimCAConfigMap publishes a new cluster's CA before that cluster exists, so that mayBootstrap misses no cluster.
func (n *Node) claimCAConfigMap(ctx context.Context, f bootstrapState) error {
	if !n.hasCAConfigMap() {
		return nil
	}
	return n.pod.api.PublishCA(ctx, n.opts.Settings.KubernetesCAConfigMap, f.UUID, f.CACertificate)
}

// publishCA keeps the CA certificates where other pods can mount them, also during a rotation.
func (p *pod) publishCA(ctx context.Context) error {
	configMap, cluster := p.n.opts.Settings.KubernetesCAConfigMap, p.n.state.Current().Cluster()
	if configMap == "" || cluster == nil {
		return nil
	}
	ca, err := p.n.CACertificate()
	if err != nil || string(ca) == p.published && time.Since(p.publishedAt) < podReminder {
		return err
	}
	if err := p.api.PublishCA(ctx, configMap, cluster.UUID, string(ca)); err != nil {
		return err
	}
	p.published, p.publishedAt = string(ca), time.Now()
	return nil
}

// removeSurplus removes the members that a scale-down has stopped. One that still runs may have
// requests to finish.
func (p *pod) removeSurplus(ctx context.Context) error {
	overview, _ := p.n.cluster.Overview()
	for _, m := range p.n.adapter.Members() {
		if health, known := overview.Members[m.ID]; !known || !health.Silent() || !isSurplusPod(m.Name, p.set, minReplicas) {
			continue
		}
		replicas, err := p.api.Replicas(ctx, p.set)
		if err != nil {
			return err
		}
		if isSurplusPod(m.Name, p.set, replicas) {
			p.n.log.Info("removing "+m.Name+" from the cluster, because its StatefulSet was scaled down", "id", m.ID, "replicas", replicas)
			return p.n.ops.LocalRemoveNode(ctx, m.Node)
		}
	}
	return nil
}

// WaitUntilDispensable returns when the node can stop without taking away the cluster's majority,
// or when ctx ends. The node serves meanwhile. It waits only in a StatefulSet, whose controller
// may delete a pod for an update while another one is down.
func (n *Node) WaitUntilDispensable(ctx context.Context) {
	if n = n.live(); n.pod == nil || n.replaced.Load() {
		return
	}
	var logged time.Time
	for sawMajority := time.Now(); ; {
		voters := n.pod.votersToProtect(ctx)
		if podsHaveMajority(voters) {
			sawMajority = time.Now()
		}
		awaited := awaitedPods(n.Name(), voters)
		if len(awaited) == 0 || time.Since(sawMajority) > majorityLost {
			return
		}
		if time.Since(logged) > podReminder {
			logged = time.Now()
			n.log.Warn("this pod keeps running until the cluster has a majority without it: bring back the awaited pods, or delete this one with --grace-period=30", "awaited", strings.Join(awaited, ", "))
		}
		select {
		case <-time.After(podTick):
		case <-n.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// votersToProtect returns the cluster's voters, or none if waiting would not help them. What an
// unreachable API server cannot say is assumed to be as in an update: this pod, and no other, is
// being deleted.
func (p *pod) votersToProtect(ctx context.Context) []podVoter {
	switch replicas, err := p.api.Replicas(ctx, p.set); {
	case errors.Is(err, errKubernetesDenied): // uninstalling may delete the Role first
		p.n.log.Warn("this pod cannot read its StatefulSet, so it stops without regard to the others", "error", err)
		return nil
	case err == nil && replicas < minReplicas:
		return nil
	}
	deadlines := map[string]time.Time{}
	for _, m := range p.n.adapter.Members() {
		deadline, err := p.api.Deadline(ctx, m.Name)
		if m.ID == p.n.ID() && err == nil && deadline.IsZero() {
			return nil // the kubelet restarts the container, or its machine shuts down
		}
		deadlines[m.Name] = deadline
	}
	// The members are asked last, so that the answers are fresh when the node stops.
	members := slices.DeleteFunc(p.n.ops.LocalNodes(ctx), func(m ops.Node) bool { return !m.Voter })
	voters := make([]podVoter, len(members))
	for i, m := range members {
		healthy := m.State == ops.StateOK || m.State == ops.StateLeader
		voters[i] = podVoter{Name: m.Name, Answers: m.Answers, Healthy: healthy, Deadline: deadlines[m.Name]}
	}
	return voters
}
