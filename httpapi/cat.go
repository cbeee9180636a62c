package httpapi

import (
	"context"
	"net/http"
	"slices"
	"strconv"

	"jeton/internal/text/wildcard"
	"jeton/ops"
)

// column is one column of a _cat table. Its value is "" if it is not known.
type column struct {
	name    string
	aliases []string
	meaning string
	hidden  bool // shown only when asked for
	right   bool // right-aligned
	value   func(ops.Node) string
}

var nodeColumns = []column{
	{name: "id", meaning: "node id", aliases: []string{"nodeId"}, hidden: true, value: func(n ops.Node) string { return n.ID }},
	{name: "version", meaning: "release of Elasticsearch that the node reports", aliases: []string{"v"}, hidden: true, value: func(ops.Node) string { return versionNumber }},
	{name: "http_address", meaning: "address for clients", aliases: []string{"http"}, hidden: true, value: func(n ops.Node) string { return n.HTTPAddress }},
	{name: "ip", meaning: "IP address", aliases: []string{"i"}, value: func(n ops.Node) string { return hostOf(n.TransportAddress) }},
	{name: "heap.percent", meaning: "not measured", aliases: []string{"hp", "heapPercent"}, right: true, value: func(n ops.Node) string { return percent(n.HeapPercent) }},
	{name: "ram.percent", meaning: "used memory of the machine in percent", aliases: []string{"rp", "ramPercent"}, right: true, value: func(n ops.Node) string { return percent(n.RAMPercent) }},
	{name: "cpu", meaning: "not measured", right: true, value: func(n ops.Node) string { return percent(n.CPUPercent) }},
	{name: "load_1m", meaning: "load average of 1 minute", aliases: []string{"l"}, right: true, value: func(n ops.Node) string { return load(n, n.Load1m) }},
	{name: "load_5m", meaning: "load average of 5 minutes", right: true, value: func(n ops.Node) string { return load(n, n.Load5m) }},
	{name: "load_15m", meaning: "load average of 15 minutes", right: true, value: func(n ops.Node) string { return load(n, n.Load15m) }},
	{name: "node.role", meaning: "m: may become the leader, d: data, i: ingest", aliases: []string{"r", "role", "nodeRole"}, value: roleLetters},
	{name: "master", meaning: "*: the leader", aliases: []string{"m"}, value: leaderMark},
	{name: "name", meaning: "node name", aliases: []string{"n"}, value: func(n ops.Node) string { return n.Name }},
}

func percent(p int) string {
	if p < 0 {
		return ""
	}
	return strconv.Itoa(p)
}

func load(n ops.Node, l float64) string {
	if !n.Answers || l < 0 {
		return ""
	}
	return strconv.FormatFloat(l, 'f', 2, 64)
}

// roleLetters returns the first letters of the roles, as Elasticsearch shows them.
func roleLetters(n ops.Node) string {
	letters := ""
	for _, role := range rolesOf(n) {
		letters += role[:1]
	}
	return letters
}

func leaderMark(n ops.Node) string {
	if n.Leader {
		return "*"
	}
	return "-"
}

// shownColumn is a column, titled with the name that the client used for it.
type shownColumn struct {
	title string
	column
}

func (s *server) catNodes(ctx context.Context, r *request) (answer, error) {
	if r.flag("help") {
		return plain(http.StatusOK, catHelp()), nil
	}
	shown := chooseColumns(r.params["h"])
	if len(shown) == 0 {
		return answer{}, illegalArgument("unknown columns [%s]: GET /_cat/nodes?help lists the known ones", r.params["h"])
	}
	info, err := s.ops.Nodes(ctx, r.who)
	nodes := slices.Clone(info.Nodes)
	sortNodes(nodes, r.params["s"])
	if r.wantsCatJSON() {
		return ok(catJSON(shown, nodes)), err
	}
	return plain(http.StatusOK, catText(shown, nodes, r.flag("v"))), err
}

func (r *request) wantsCatJSON() bool {
	if format := r.choice("format"); format != "" {
		return format == "json"
	}
	return !r.media.text
}

// chooseColumns reads the parameter h: names, aliases, or names with stars. It ignores unknown
// ones.
func chooseColumns(h string) []shownColumn {
	var shown []shownColumn
	if h == "" {
		for _, c := range nodeColumns {
			if !c.hidden {
				shown = append(shown, shownColumn{c.name, c})
			}
		}
		return shown
	}
	for _, name := range splitList(h) {
		for _, c := range nodeColumns {
			switch {
			case slices.Contains(c.aliases, name):
				shown = append(shown, shownColumn{name, c})
			case wildcard.MatchStars(name, c.name):
				shown = append(shown, shownColumn{c.name, c})
			}
		}
	}
	return shown
}
