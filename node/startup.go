package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/internal/integrity"
	"jeton/node/settings"
)

// startup is how this start gets the node into its cluster.
type startup struct {
	plan string // for the log: "this node …"
	run  func(context.Context, net.Listener) error
}

// startup chooses one. The data directory decides first, options and settings second.
func (n *Node) startup() (startup, error) {
	waits := startup{"is damaged, and checks its files again while it tries to rejoin " + n.clusterOnDisk(), n.wait}
	if n.supervisor.rescue.plan != nil {
		return waits, nil
	}
	if n.supervisor.pausing() {
		return n.pauseStartup(), nil
	}
	if r, err := readRecovery(n.id); err != nil || r != nil {
		return startup{}, errors.Join(err, errRecoveryInterrupted(n.id))
	}
	if n.repair != nil && n.id.Phase != phaseRemoved {
		if n.repair.Joined == nil {
			return waits, nil
		}
		return startup{"is damaged, and tries to rejoin " + n.clusterOnDisk() + " as a new member", n.rejoinRepaired}, nil
	}
	const otherwise = ": start it without that flag to continue, or empty path.data first"
	switch n.id.Phase {
	case phaseMember:
		return startup{"continues as a member of " + n.clusterOnDisk(), n.rejoin}, nil
	case phaseBootstrapping:
		if n.opts.JoinToken != "" {
			return startup{}, errors.New("--join cannot be used, because an earlier start has begun to create a cluster" + otherwise)
		}
		return startup{"continues to create the cluster that an earlier start began", n.bootstrap}, nil
	case phaseJoining:
		if n.opts.Bootstrap {
			return startup{}, errors.New("--bootstrap cannot be used, because an earlier start has begun to join a cluster" + otherwise)
		}
		return n.resumeJoin()
	case phaseRemoved:
		return startup{}, errors.Join(n.id.errRemoved(), n.id.erase()) // the last stop may have been killed
	}
	return n.startFresh()
}

// startFresh chooses the startup for a fresh data directory, by the flags, else by the
// settings.
func (n *Node) startFresh() (startup, error) {
	s := n.opts.Settings
	listed := slices.Contains(s.InitialMasterNodes, s.NodeName)
	switch {
	case n.opts.JoinToken != "" && n.opts.Bootstrap:
		return startup{}, errors.New("--bootstrap and --join cannot be used together: create a new cluster, or join one")
	case n.opts.JoinToken != "":
		return startup{"joins a cluster by its join token", n.join}, nil
	case n.opts.Bootstrap && len(s.InitialMasterNodes) > 0 && !listed:
		return startup{}, fmt.Errorf("--bootstrap contradicts [cluster.initial_master_nodes], which does not have this node's name [%s]: use --bootstrap on a node of the list, or remove the list", s.NodeName)
	case n.opts.Bootstrap:
		return startup{"creates a new cluster: it was run by jeton init or with --bootstrap, and path.data is empty", n.bootstrap}, nil
	case len(s.SeedHosts) > 0 && s.HasJoinSecret():
		return startup{"looks for its cluster at discovery.seed_hosts", n.form}, nil
	case len(s.SeedHosts) > 0:
		return startup{}, errors.New("this data directory is fresh, and to join by [discovery.seed_hosts] a node needs [cluster.join_secret_file], the same file as on the other nodes; or use --join TOKEN (`jeton node join-token` on a member prints a token)")
	case s.Declared():
		return startup{}, errors.New("this data directory is fresh, and [cluster.join_secret] alone does not say where the cluster is: set [discovery.seed_hosts] too, or use --bootstrap to create a new cluster, or --join TOKEN to join one")
	case n.hasBallot():
		return startup{}, errors.New("this data directory has begun to form a cluster by [cluster.initial_master_nodes]: start it with the same settings again, or with --bootstrap or --join TOKEN, or start with an empty path.data")
	case s.TransportLoopback():
		return startup{"creates a new cluster: path.data is empty, and nothing names a cluster to join", n.bootstrap}, nil
	default:
		return startup{}, errors.New("this data directory is fresh. To join a cluster, also after losing a disk, use --join TOKEN (`jeton node join-token` on a member prints a token). To create a new cluster, run `jeton init` or use --bootstrap for one start, or set [cluster.initial_master_nodes], [discovery.seed_hosts] and [cluster.join_secret_file] on all nodes")
	}
}

// resumeJoin chooses the startup for a node that was joining when it stopped, by the
// options of this start, else by what an earlier start saved.
func (n *Node) resumeJoin() (startup, error) {
	_, err := os.Stat(n.id.path(joinFile))
	if n.opts.JoinToken != "" {
		return startup{"joins a cluster by its join token", n.join}, nil
	}
	if err == nil {
		return startup{"continues to join a cluster, by the join token that an earlier start was given", n.join}, nil
	}
	if len(n.opts.Settings.SeedHosts) > 0 && n.opts.Settings.HasJoinSecret() {
		return startup{"continues to join the cluster that it has found at discovery.seed_hosts", n.form}, nil
	}
	if _, err := os.Stat(n.id.path(raftLog)); err == nil {
		return startup{"continues to join a cluster", n.join}, nil
	}
	return startup{}, errors.New("this node has begun to join a cluster: start it with [discovery.seed_hosts] and [cluster.join_secret_file] as before, or with --join TOKEN")
}

// logStart logs the version, the files and the chosen startup.
func (n *Node) logStart(plan string) {
	config := filepath.Join(n.opts.ConfigDir, settings.FileName)
	if absolute, err := filepath.Abs(config); err == nil {
		config = absolute
	}
	if _, err := os.Stat(config); errors.Is(err, fs.ErrNotExist) {
		config += " (does not exist)"
	}
	n.log.Info("this node "+plan, "node", n.opts.Settings.NodeName, "version", n.opts.Version, "config", config, "path.data", n.dataDir())
}

// dataDir is the absolute path of path.data, if it is known.
func (n *Node) dataDir() string {
	if absolute, err := filepath.Abs(n.id.dir); err == nil {
		return absolute
	}
	return n.id.dir
}

// rejoin starts a node that is a member already.
func (n *Node) rejoin(_ context.Context, peers net.Listener) error {
	if err := n.loadIdentity(); err != nil {
		return err
	}
	// Without its log the node could vote twice in a term and would forget entries that
	// it has acknowledged. A volume that is not mounted looks like this.
	if there, err := exists(n.id.path(raftLog)); integrity.IsUnreadable(err) {
		return asLostData(integrity.Damaged(n.id.path(raftLog), integrity.ErrUnreadable))
	} else if err != nil {
		return err
	} else if !there && looksUnmounted(n.id.path(raftDir)) {
		return errNeedsOperator(errMissingLog(n.id), volumeMayReturn(n.id.path(raftDir)))
	} else if !there {
		return &lostData{Damage: errMissingLog(n.id)}
	}
	if err := n.checkPromises(); err != nil {
		return asLostData(err)
	}
	// The start that made this node a member may have been killed before it deleted these.
	if err := errors.Join(n.id.drop(bootstrapFile), n.id.drop(joinFile), n.id.drop(ballotFile)); err != nil {
		return err
	}
	n.rejoined = true
	if err := n.open(peers, false); err != nil {
		return asLostData(err)
	}
	n.warnSingleNode()
	return nil
}

// warnSingleNode warns if the node runs as a cluster of one although its settings name
// several: the settings were added after the first start, which is too late.
func (n *Node) warnSingleNode() {
	s := n.opts.Settings
	if _, members := n.Voters(); members > 1 || len(s.InitialMasterNodes) < 2 && len(s.SeedHosts) < 2 {
		return
	}
	n.log.Warn("this node is the only member of its cluster. cluster.initial_master_nodes and discovery.seed_hosts do not change that, because they are for nodes whose path.data is empty. "+oneCluster, "path.data", n.dataDir())
}

// oneCluster says how to merge several clusters into one.
const oneCluster = "To make one cluster of several, keep the one whose users and tokens you need; on each node of the others, stop the node, empty its path.data and start it again: it then joins"

// clusterOnDisk names the cluster by its CA's certificate: the state is not known before
// there is a leader.
func (n *Node) clusterOnDisk() string {
	if t, err := readTrust(n.id); err == nil {
		if name, ok := strings.CutSuffix(t.certs[0].Subject.CommonName, " cluster CA"); ok {
			return "the cluster [" + name + "]"
		}
	}
	return "its cluster"
}

// clusterName is the cluster's name and UUID; "" while this node does not know them.
func (n *Node) clusterName() string {
	c := n.state.Current().Cluster()
	if c == nil {
		return ""
	}
	return "[" + c.Name + "] (" + c.UUID + ")"
}

// logIgnored logs the options that have no effect because path.data is not empty.
func (n *Node) logIgnored() {
	switch o := n.opts; {
	case n.id.Phase == phaseMember && o.JoinToken != "" && n.foreignToken():
		n.log.Warn("--join is ignored, because this node is a member already: the token is for another cluster, or from before this cluster's CA was replaced. To join another cluster, stop this node, empty path.data and start it again; data that only this cluster has is lost then", "path.data", n.dataDir())
	case n.id.Phase == phaseMember:
		n.logFirstStartOptions()
	}
}

// logFirstStartOptions only informs. bootstrapLeftOn warns about the option with which one lost disk does harm.
func (n *Node) logFirstStartOptions() {
	var given []string
	if n.opts.Bootstrap {
		given = append(given, "--bootstrap")
	}
	if len(n.opts.Settings.InitialMasterNodes) > 0 && !n.hasCAConfigMap() {
		given = append(given, "cluster.initial_master_nodes (delete it, so that nodes which lose their data cannot form a second cluster)")
	}
	if n.opts.JoinToken != "" {
		given = append(given, "--join")
	}
	if n.opts.Password != "" {
		given = append(given, "ELASTIC_PASSWORD (use `jeton reset-password -u elastic` to change the password)")
	}
	if len(given) > 0 {
		n.log.Info("options for the first start have no effect on a member", "ignored", strings.Join(given, ", "))
	}
}

// foreignToken reports whether the join token is for another cluster than this node's.
func (n *Node) foreignToken() bool {
	t, err := peer.ParseJoinToken(n.opts.JoinToken)
	if err != nil {
		return false
	}
	mine, err := readTrust(n.id)
	return err == nil && !slices.Contains(mine.fingerprints(), t.CA)
}

func volumeMayReturn(dir string) string {
	return "the volume may come back: mount it, or delete " + dir + " if it is lost"
}

// looksUnmounted reports whether a path is an empty directory, or a link to one or to nothing.
func looksUnmounted(path string) bool {
	_, err := os.Lstat(path)
	entries, _ := os.ReadDir(path) // none behind a dangling link
	return err == nil && len(entries) == 0
}
