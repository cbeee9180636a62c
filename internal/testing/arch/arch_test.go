package arch

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "jeton"

// rule says what a package's code may import; tests may import anything. An
// entry P/... stands for P and for everything below it. The standard library
// is allowed but for what noStdlib refuses.
type rule struct {
	pkg      string
	ours     []string // packages of this module
	foreign  []string // other modules, with all of their packages
	noStdlib []string // packages of the standard library that are refused, with all below
}

var rules = []rule{
	{
		pkg:     "cmd/jeton",
		ours:    []string{"cmd/internal/cli/program"},
		foreign: []string{"golang.org/x/crypto/x509roots/fallback"},
	},
	commands("program", "cmd/internal/cli/...", "node"),
	{
		pkg:     "cmd/internal/cli",
		ours:    []string{"internal/memory", "client/dnscache", "client", "cmd/internal/cli/paste", "httpapi/response", "internal/text/strictjson", "internal/text/spelling", "internal/finding", "internal/remedy", "internal/text/levenshtein", "internal/system/localfile", "internal/text/shell", "internal/text/timevalue", "internal/text/wildcard", "node/settings", "security/account", "security/token"},
		foreign: []string{"github.com/spf13", "golang.org/x/term"},
	},
	{
		pkg:     "cmd/internal/cli/paste",
		foreign: []string{"golang.org/x/sys", "golang.org/x/term"},
	},
	commands("access", "cmd/internal/cli/record", "internal/person", "security/account"),
	commands("apply", "cmd/internal/apply", "cmd/internal/cli/backup", "internal/resource"),
	commands("audit", "internal/text/timevalue", "security/token"),
	commands("backup", "admin/backup", "fsm", "security"),
	{
		pkg:     "cmd/internal/cli/child",
		ours:    []string{"cmd/internal/cli"},
		foreign: []string{"golang.org/x/sys"},
	},
	commands("cluster", "cluster/peer", "internal/clustersettings", "internal/text/timevalue", "cmd/internal/cli/fleet", "internal/integrity", "node", "node/settings"),
	commands("filetools", "node", "node/settings", "security/account", "security/rolefile", "security/token", "security/tokenfile", "security/userfile"),
	commands("fleet", "internal/text/wildcard"),
	commands("gateway", "internal/gateway", "internal/requirement", "internal/resource", "internal/text/wildcard"),
	{
		pkg:     "cmd/internal/cli/identity",
		ours:    []string{"client/dnscache", "client", "cmd/internal/cli", "cmd/internal/cli/paste", "httpapi/response", "internal/system/localfile", "internal/text/shell", "security/token"},
		foreign: []string{"github.com/spf13"},
	},
	{
		pkg:     "cmd/internal/cli/guard",
		ours:    []string{"client", "cmd/internal/cli", "cmd/internal/cli/identity", "cmd/internal/cli/renewal", "cmd/internal/forward", "httpapi/response", "internal/system/connlimit", "internal/system/localfile", "internal/system/logthrottle", "internal/text/shell", "internal/text/spelling", "security/service"},
		foreign: []string{"github.com/spf13", "github.com/prometheus/client_golang", "github.com/prometheus/common/expfmt"},
	},
	{
		pkg:     "cmd/internal/cli/proxy",
		ours:    []string{"client", "cmd/internal/cli", "cmd/internal/cli/child", "cmd/internal/cli/identity", "cmd/internal/cli/renewal", "cmd/internal/forward", "internal/system/logthrottle", "internal/person", "security/token"},
		foreign: []string{"github.com/spf13"},
	},
	commands("manual", "internal/manual", "internal/text/levenshtein"),
	commands("record", "internal/finding", "cmd/internal/cli/identity", "internal/person", "internal/rolemapping", "internal/text/wildcard", "internal/text/bytesize", "internal/text/timevalue", "internal/text/levenshtein", "internal/servicelint", "internal/text/spelling", "cmd/internal/apply", "internal/resource", "security/account", "security/service", "security/trust"),
	commands("renewal", "security/token", "security/workload"),
	commands("server", "cmd/internal/cli/apply", "cmd/internal/cli/child", "internal/memory", "node", "node/settings", "security/token"),
	{
		pkg:     "cmd/internal/cli/signin",
		ours:    []string{"client", "cmd/internal/cli", "internal/system/localfile", "internal/person"},
		foreign: []string{"github.com/spf13", "golang.org/x/oauth2"},
	},
	commands("status", "internal/finding", "internal/person", "cmd/internal/cli/record", "cmd/internal/cli/tokens"),
	commands("tokens", "internal/resource", "internal/text/timevalue", "internal/fleet", "internal/finding", "cmd/internal/cli/identity", "cmd/internal/cli/signin", "internal/remedy", "cmd/internal/cli/renewal", "security/keyfile", "security/token"),
	{
		pkg:     "node",
		ours:    []string{"client/sleep", "internal/finding", "internal/diskspace", "internal/memory", "client/dnscache", "internal/overload", "internal/comparison", "internal/integrity", "internal/budget", "internal/clocks", "internal/system/logthrottle", "internal/system/unreachable", "internal/servicelint", "node/settings", "httpapi", "console", "cluster/...", "fsm", "admin/...", "security/...", "internal/clustersettings", "internal/system/localfile", "internal/freshness", "node/internal/kubernetes", "node/internal/clientport", "internal/text/shell", "internal/oidc", "node/internal/keyfetch", "internal/lending", "internal/text/bytesize"},
		foreign: []string{"github.com/prometheus/client_golang", "github.com/prometheus/common/expfmt", "github.com/hashicorp/go-metrics/compat"},
	},
	{
		pkg:     "node/settings",
		ours:    []string{"client/dnscache", "internal/text/bytesize", "fsm", "security/audit", "security/token", "cluster/peer", "internal/clustersettings", "internal/system/localfile", "internal/text/levenshtein", "internal/oidc", "internal/text/shell", "internal/text/timevalue", "internal/text/yamltext"},
		foreign: []string{"go.yaml.in/yaml/v3"},
	},
	{
		pkg:  "node/nodetest",
		ours: []string{"..."},
	},
	{
		pkg:     "httpapi",
		ours:    []string{"client/sleep", "client/tokentext", "internal/diskspace", "internal/finding/gather", "internal/memory", "httpapi/response", "internal/overload", "internal/fleet", "internal/integrity", "internal/headers", "internal/openapi", "security/service", "internal/resource", "internal/rolemapping", "admin", "security", "security/account", "security/audit", "security/query", "security/keyfile", "security/token", "security/workload", "internal/text/levenshtein", "internal/system/connlimit", "internal/system/logthrottle", "internal/requirement", "internal/text/strictjson", "internal/text/wildcard", "internal/clustersettings", "internal/text/timevalue", "cluster/peer", "internal/text/shell", "security/trust", "internal/lending"},
		foreign: []string{"github.com/labstack/echo"},
	},
	{
		pkg:  "httpapi/response",
		ours: []string{"internal/person"},
	},
	{
		pkg:  "console",
		ours: []string{"internal/text/timevalue", "internal/diskspace", "internal/memory", "internal/budget", "internal/finding/...", "internal/text/strictjson", "internal/fleet", "internal/remedy", "internal/system/connlimit", "internal/system/localfile", "internal/oidc", "internal/text/bytesize", "internal/person", "internal/rolemapping", "internal/servicelint", "admin", "security", "security/account", "security/audit", "security/service", "security/token", "security/trust", "internal/resource", "internal/text/shell"},
	},
	{
		pkg:  "admin",
		ours: []string{"internal/slowness", "internal/diskspace", "internal/comparison", "internal/integrity", "internal/system/longlock", "admin/backup", "internal/clocks", "internal/system/unreachable", "internal/memory", "internal/person", "security", "fsm", "security/token", "security/account", "security/audit", "internal/clustersettings", "cluster/peer", "internal/fanout", "internal/text/shell"},
	},
	{
		pkg:     "security",
		ours:    []string{"internal/diskspace", "internal/filecompare", "internal/memory", "internal/remedy", "internal/person", "internal/servicelint", "internal/text/spelling", "internal/budget", "security/service", "internal/rolemapping", "fsm", "security/internal/serviceca", "security/internal/...", "internal/headers", "internal/resource", "security/token", "security/account", "security/audit", "security/tokenfile", "security/userfile", "security/rolefile", "security/keyfile", "security/query", "internal/clustersettings", "internal/freshness", "internal/text/timevalue", "internal/text/wildcard", "cluster/peer", "internal/fanout", "internal/text/shell", "security/trust", "security/workload", "internal/lending", "internal/outage", "internal/overload", "internal/fleet"},
		foreign: []string{"golang.org/x/sync/semaphore", "golang.org/x/sync/singleflight"},
	},
	{
		pkg: "docs",
	},
	{
		pkg:  "internal/manual",
		ours: []string{"docs"},
	},
	{
		pkg: "internal/overload",
	},
	{
		pkg:  "internal/lending",
		ours: []string{"internal/overload"},
	},
	{
		pkg:     "internal/oidc",
		ours:    []string{"internal/text/strictjson", "internal/system/connlimit", "internal/system/localfile", "internal/person", "security/token", "security/trust", "security/workload"},
		foreign: []string{"golang.org/x/oauth2", "golang.org/x/sync/singleflight"},
	},
	{
		pkg:     "internal/testing/signintest",
		ours:    []string{"internal/testing/testissuer", "internal/testing/testkit", "node/nodetest"},
		foreign: []string{"golang.org/x/oauth2"},
	},
	{
		pkg:  "internal/person",
		ours: []string{"internal/text/levenshtein"},
	},
	{
		pkg:  "internal/clocks",
		ours: []string{"internal/integrity", "internal/system/localfile", "cluster/peer", "internal/fanout"},
	},
	{
		pkg:  "internal/fanout",
		ours: []string{"cluster/peer"},
	},
	{
		pkg:  "internal/filecompare",
		ours: []string{"internal/system/longlock", "cluster/peer", "internal/fanout"},
	},
	{
		pkg:  "internal/finding",
		ours: []string{"fsm", "internal/fleet", "internal/person", "internal/remedy", "internal/rolemapping", "internal/servicelint", "internal/text/bytesize", "security/service", "security/trust"},
	},
	{
		pkg:  "internal/finding/gather",
		ours: []string{"admin", "internal/budget", "internal/filecompare", "internal/finding", "internal/resource", "internal/rolemapping", "security", "security/account", "security/service"},
	},
	{
		pkg:  "internal/fleet",
		ours: []string{"cluster/peer", "fsm", "internal/lending", "internal/outage", "internal/remedy"},
	},
	{
		pkg:  "internal/outage",
		ours: []string{"fsm", "internal/freshness", "internal/lending"},
	},
	{
		pkg: "internal/testing/spec", // the reference model must not share the product's mistakes
	},
	{
		pkg:     "internal/testing/programtest",
		ours:    []string{"internal/testing/testkit"},
		foreign: []string{"golang.org/x/sys"},
	},
	{
		pkg:     "internal/testing/story",
		ours:    []string{"admin/backup", "fsm", "internal/integrity", "internal/testing/testkit", "node", "node/nodetest", "security/token"},
		foreign: []string{"github.com/hashicorp/raft"},
	},
	{
		pkg:  "internal/testing/guardtest",
		ours: []string{"internal/testing/testkit", "node/nodetest"},
	},
	{
		pkg:  "security/internal/slowhash",
		ours: []string{"security/token"},
	},
	{
		pkg:     "security/internal/replica",
		ours:    []string{"cluster/peer", "fsm", "internal/clustersettings", "internal/freshness"},
		foreign: []string{"golang.org/x/sync/singleflight"},
	},
	{
		pkg:  "security/internal/calls",
		ours: []string{"fsm", "internal/budget", "internal/clustersettings", "internal/memory", "internal/person", "internal/text/wildcard", "security/keyfile", "security/service"},
	},
	{
		pkg:  "security/internal/serviceca",
		ours: []string{"fsm"},
	},
	{
		pkg:  "security/internal/rolecache",
		ours: []string{"fsm", "security/account"},
	},
	{
		pkg:  "security/internal/stored",
		ours: []string{"fsm", "internal/resource", "security/account", "security/trust", "security/workload"},
	},
	{
		pkg:  "security/internal/auditevent",
		ours: []string{"cluster/peer", "fsm", "internal/clustersettings", "internal/resource", "security/audit", "security/internal/stored", "security/workload"},
	},
	{
		pkg:  "security/internal/issuerkeys",
		ours: []string{"fsm", "internal/text/safetext", "security/internal/stored", "security/token", "security/trust", "security/workload"},
	},
	{
		pkg:  "security/internal/jwtverify",
		ours: []string{"fsm", "internal/freshness", "security/internal/issuerkeys", "security/internal/replica", "security/internal/slowhash", "security/trust", "security/workload"},
	},
	{
		pkg:  "security/internal/trustindex",
		ours: []string{"fsm", "internal/text/wildcard", "security/trust", "security/workload"},
	},
	{
		pkg:  "security/internal/guarduses",
		ours: []string{"internal/lending", "internal/system/longlock", "security/audit"},
	},
	{
		pkg:  "security/internal/lastuse",
		ours: []string{"fsm"},
	},
	{
		pkg:  "security/internal/bulk",
		ours: []string{"cluster/peer"},
	},
	{
		pkg:  "security/internal/oauthledger",
		ours: []string{"cluster/peer", "fsm", "security/internal/bulk", "security/token"},
	},
	{
		pkg:  "security/internal/auditsearch",
		ours: []string{"cluster/peer", "internal/fanout", "fsm", "security/audit"},
	},
	{
		pkg:  "security/internal/listing",
		ours: []string{"fsm", "internal/text/wildcard", "security/account", "security/internal/issuerkeys", "security/internal/lifetime", "security/internal/stored", "security/query", "security/trust"},
	},
	{
		pkg:  "security/internal/lifetime",
		ours: []string{"fsm", "internal/text/timevalue"},
	},
	{
		pkg:  "security/internal/reduction",
		ours: []string{"internal/rolemapping", "security/service", "security/trust", "internal/text/wildcard", "security/workload"},
	},
	{
		pkg:  "security/internal/keyimport",
		ours: []string{"fsm", "security/internal/lifetime", "security/internal/reduction", "security/keyfile"},
	},
	{
		pkg:  "security/internal/purge",
		ours: []string{"fsm", "internal/clocks", "security/internal/oauthledger"},
	},
	{
		pkg:     "admin/backup",
		ours:    []string{"fsm", "internal/clustersettings", "internal/system/localfile"},
		foreign: []string{"filippo.io/age", "golang.org/x/crypto"},
	},
	{
		pkg:  "security/audit",
		ours: []string{"internal/integrity", "internal/system/localfile", "internal/person", "internal/text/wildcard", "security/token"},
	},
	{
		pkg:  "security/userfile",
		ours: []string{"internal/text/levenshtein", "security/token", "security/account", "internal/system/localfile"},
	},
	{
		pkg:     "security/rolefile",
		ours:    []string{"security/account", "internal/system/localfile", "internal/text/yamltext"},
		foreign: []string{"go.yaml.in/yaml/v3"},
	},
	{
		pkg:  "security/keyfile",
		ours: []string{"security/token", "security/workload", "internal/system/localfile"},
	},
	{
		pkg:  "security/trust",
		ours: []string{"internal/text/spelling", "internal/text/strictjson", "security/token", "security/workload", "internal/text/wildcard"},
	},
	{
		pkg:  "node/internal/keyfetch",
		ours: []string{"internal/oidc", "security/trust", "internal/system/localfile"},
	},
	{
		pkg:      "security/workload",
		ours:     []string{"internal/text/wildcard"},
		foreign:  []string{"github.com/go-jose/go-jose/v4"},
		noStdlib: []string{"net", "os"},
	},
	{
		pkg:     "internal/testing/testissuer",
		ours:    []string{"internal/testing/testkit"},
		foreign: []string{"github.com/go-jose/go-jose/v4"},
	},
	{
		pkg:  "security/query",
		ours: []string{"internal/text/wildcard", "internal/text/strictjson"},
	},
	{
		pkg:  "security/tokenfile",
		ours: []string{"security/token", "security/account", "internal/system/localfile"},
	},
	{
		pkg:     "security/token",
		foreign: []string{"golang.org/x/crypto"},
	},
	{
		pkg:  "security/account",
		ours: []string{"internal/text/wildcard", "internal/text/strictjson"},
	},
	{
		pkg:      "fsm",
		ours:     []string{"internal/person"},
		noStdlib: []string{"time", "math/rand", "crypto/rand", "os", "net"},
	},
	{
		pkg:     "cluster",
		ours:    []string{"client/sleep", "internal/slowness", "internal/diskspace", "client/dnscache", "internal/integrity", "internal/system/longlock", "cluster/peer", "cluster/formation", "cluster/raftstore", "cluster/internal/rafterr", "cluster/internal/raftshim", "internal/freshness", "internal/system/logthrottle", "internal/text/shell", "internal/system/unreachable"},
		foreign: []string{"github.com/hashicorp/raft", "github.com/hashicorp/raft-autopilot", "golang.org/x/sys"},
	},
	{
		pkg:     "cluster/raftstore",
		ours:    []string{"cluster/raftstore/internal/boltfile", "cluster/internal/rafterr", "cluster/internal/raftkey", "internal/integrity", "cluster/peer", "internal/system/errno", "internal/system/localfile", "internal/system/logthrottle", "internal/system/longlock"},
		foreign: []string{"github.com/hashicorp/raft", "github.com/hashicorp/raft-boltdb/v2", "go.etcd.io/bbolt", "github.com/hashicorp/go-hclog", "github.com/hashicorp/go-msgpack/v2", "golang.org/x/sys"},
	},
	{
		pkg: "cluster/raftstore/internal/boltfile",
	},
	{
		pkg:     "cluster/internal/rafterr",
		foreign: []string{"github.com/hashicorp/raft"},
	},
	{
		pkg: "cluster/internal/raftkey",
	},
	{
		pkg:     "cluster/internal/raftshim",
		ours:    []string{"client/sleep", "cluster/raftstore", "cluster/internal/raftkey", "internal/integrity", "internal/system/longlock"},
		foreign: []string{"github.com/hashicorp/raft", "github.com/hashicorp/go-hclog"},
	},
	{
		pkg:  "internal/integrity",
		ours: []string{"internal/system/localfile"},
	},
	{
		pkg:  "internal/diskspace",
		ours: []string{"internal/text/bytesize"},
	},
	{
		pkg:  "internal/comparison",
		ours: []string{"client/sleep", "cluster/peer", "internal/fanout", "fsm", "internal/integrity", "internal/system/localfile"},
	},
	{
		pkg:     "cmd/internal/apply",
		ours:    []string{"internal/servicelint", "internal/text/spelling", "internal/text/timevalue", "security/service", "client", "internal/resource", "security/rolefile", "security/trust", "internal/text/levenshtein", "internal/system/localfile", "internal/text/yamltext"},
		foreign: []string{"go.yaml.in/yaml/v3"},
	},
	{
		pkg:  "internal/resource",
		ours: []string{"internal/rolemapping", "internal/text/spelling", "security/account", "security/service", "security/trust", "security/workload"},
	},
	{
		pkg:     "internal/rolemapping",
		ours:    []string{"internal/person", "internal/text/spelling", "internal/text/strictjson", "internal/text/wildcard", "security/account"},
		foreign: []string{"golang.org/x/text/unicode/norm"},
	},
	{
		pkg:     "security/service",
		ours:    []string{"internal/text/spelling", "security/account", "security/token", "internal/headers", "internal/text/wildcard", "internal/text/timevalue"},
		foreign: []string{"golang.org/x/text/unicode/norm"},
	},
	{
		pkg: "internal/headers",
	},
	{
		pkg:     "internal/openapi",
		ours:    []string{"internal/resource"},
		foreign: []string{"go.yaml.in/yaml/v3"},
	},
	{
		pkg:  "internal/memory",
		ours: []string{"internal/text/bytesize"},
	},
	{
		pkg:  "node/internal/kubernetes",
		ours: []string{"security/workload"},
	},
	{
		pkg: "internal/freshness",
	},
	{
		pkg:  "cluster/peer",
		ours: []string{"internal/integrity", "internal/system/connlimit", "internal/system/localfile", "internal/system/logthrottle", "internal/system/tcpwatch", "internal/system/unreachable"},
	},
	{
		pkg: "internal/system/unreachable",
	},
	{
		pkg:  "cluster/formation",
		ours: []string{"cluster/peer"},
	},
	{
		pkg: "internal/system/connlimit",
	},
	{
		pkg:  "cmd/internal/forward",
		ours: []string{"client", "internal/system/localfile", "internal/system/rawconn", "internal/system/tcpwatch"},
	},
	{
		pkg:     "internal/system/tcpwatch",
		foreign: []string{"golang.org/x/sys"},
	},
	{
		pkg:  "node/internal/clientport",
		ours: []string{"httpapi", "internal/memory", "internal/overload", "internal/system/connlimit", "internal/system/localfile", "internal/system/rawconn", "node/settings"},
	},
	{
		pkg: "internal/system/rawconn",
	},
	{
		pkg:     "internal/system/localfile",
		ours:    []string{"client/busyfile", "client/tokentext", "internal/text/shell"},
		foreign: []string{"github.com/fsnotify/fsnotify", "golang.org/x/sys", "golang.org/x/text/encoding/unicode", "golang.org/x/text/transform"},
	},
	{
		pkg:  "internal/budget",
		ours: []string{"fsm", "internal/text/bytesize", "internal/clustersettings", "security/account"},
	},
	{
		pkg: "internal/text/bytesize",
	},
	{
		pkg:  "internal/clustersettings",
		ours: []string{"fsm", "internal/text/bytesize", "internal/text/spelling", "internal/text/timevalue"},
	},
	{
		pkg:  "internal/testing/servicetest",
		ours: []string{"fsm", "internal/resource", "security/token", "security/audit", "internal/freshness", "cluster/peer"},
	},
	{
		pkg:  "internal/text/timevalue",
		ours: []string{"internal/text/spelling"},
	},
	{
		pkg:  "internal/gateway",
		ours: []string{"internal/headers", "internal/overload", "internal/requirement"},
	},
	{
		pkg: "internal/requirement",
	},
	{
		pkg:     "internal/text/yamltext",
		ours:    []string{"internal/text/strictjson", "internal/system/localfile"},
		foreign: []string{"go.yaml.in/yaml/v3"},
	},
	{
		pkg: "internal/text/levenshtein",
	},
	{
		pkg: "internal/text/spelling",
	},
	{
		pkg:  "internal/servicelint",
		ours: []string{"internal/text/spelling", "internal/text/timevalue", "security/service"},
	},
	{
		pkg: "internal/system/logthrottle",
	},
	{
		pkg:  "internal/remedy",
		ours: []string{"internal/text/shell"},
	},
	{
		pkg: "internal/text/shell",
	},
	{
		pkg: "internal/text/safetext",
	},
	{
		pkg: "internal/reason",
	},
	{
		pkg: "internal/problem",
	},
	{
		pkg:      "internal/slowness",
		noStdlib: []string{"os", "net"},
	},
	{
		pkg: "internal/errcode",
	},
	{
		pkg: "internal/text/wildcard",
	},
	{
		pkg: "internal/system/longlock",
	},
	{
		pkg:  "security/internal/filetokens",
		ours: []string{"internal/system/localfile", "security/tokenfile"},
	},
	{
		pkg: "internal/system/fsync",
	},
	{
		pkg:     "internal/system/errno",
		foreign: []string{"golang.org/x/sys"},
	},
	{
		pkg:     "internal/system/machine",
		ours:    []string{"client/dnscache"},
		foreign: []string{"golang.org/x/sys"},
	},
	{
		pkg:     "internal/testing/disktest",
		ours:    []string{"internal/testing/testkit"},
		foreign: []string{"golang.org/x/sys"},
	},
	{
		pkg:     "internal/testing/rafttest",
		foreign: []string{"github.com/hashicorp/raft"},
	},
	{
		pkg:     "internal/testing/dnstest",
		ours:    []string{"internal/testing/testkit"},
		foreign: []string{"golang.org/x/net/dns/dnsmessage"},
	},
	{
		pkg: "internal/testing/memnet",
	},
	{
		pkg:     "cmd/internal/commandtest",
		ours:    []string{"cmd/internal/cli", "cmd/internal/cli/program", "cmd/internal/commandtest/exit", "internal/testing/programtest", "internal/testing/story", "internal/testing/testkit", "node/nodetest"},
		foreign: []string{"golang.org/x/sys"},
	},
	{
		pkg: "cmd/internal/commandtest/exit",
	},
	{
		pkg:  "internal/testing/testkit",
		ours: []string{"internal/testing/memnet"},
	},
	{
		pkg: "internal/text/strictjson",
	},
	{
		pkg: "internal/testing/history",
	},
	{
		pkg: "internal/testing/arch",
	},
	{
		pkg: "examples/greeter",
	},
	{
		pkg:  "examples/go-service",
		ours: []string{"client"},
	},
}

// commands is the rule for a group of commands. It names what the group needs beyond what all may use.
func commands(group string, ours ...string) rule {
	return rule{
		pkg:     "cmd/internal/cli/" + group,
		ours:    append(ours, "cmd/internal/cli", "client", "httpapi/response", "internal/system/localfile", "internal/text/shell"),
		foreign: []string{"github.com/spf13"},
	}
}

// imported is one import of a file.
type imported struct {
	path  string
	place string // file:line, relative to the module's root
}

func TestImportsFollowTheArrows(t *testing.T) {
	imports := importsOfModule(t)
	for pkg, list := range imports {
		i := slices.IndexFunc(rules, func(r rule) bool { return r.pkg == pkg })
		if i < 0 {
			t.Errorf("package %s has no rule; give it one here and a place in docs/internals/architecture.md", pkg)
			continue
		}
		for _, imp := range list {
			if !rules[i].allows(imp.path) {
				t.Errorf("%s: %s must not import %q; docs/internals/architecture.md says why", imp.place, pkg, imp.path)
			}
		}
	}
	for _, r := range rules {
		if _, ok := imports[r.pkg]; !ok {
			t.Errorf("the rule for %s is about no package; remove it", r.pkg)
		}
	}
}

// Known vulnerabilities of echo are in its middleware and in Context.RealIP, which
// believe the address that a caller claims. tools/vuln relies on this test. Only
// httpapi may import echo, so no other package can use them.
func TestEchosMiddlewareAndRealIPAreNotUsed(t *testing.T) {
	files, err := filepath.Glob("../../../httpapi/*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, refused := range []string{`"github.com/labstack/echo/v4/middleware"`, ".RealIP"} {
			if strings.Contains(string(src), refused) {
				t.Errorf("%s uses %s", file, refused)
			}
		}
	}
}

func (r rule) allows(importPath string) bool {
	if pkg, ok := strings.CutPrefix(importPath, module+"/"); ok {
		// Every package that shows text to people needs safetext, the reasons and the codes, and every one that
		// reaches outside needs the machine, its error numbers and its syncs. The state does neither.
		if slices.Contains([]string{"internal/text/safetext", "internal/reason", "internal/errcode", "internal/problem", "internal/system/machine", "internal/system/errno", "internal/system/fsync"}, pkg) {
			return r.pkg != "fsm"
		}
		return slices.ContainsFunc(r.ours, func(entry string) bool {
			tree, ok := strings.CutSuffix(entry, "...")
			return entry == pkg || ok && strings.HasPrefix(pkg+"/", tree)
		})
	}
	first, _, _ := strings.Cut(importPath, "/")
	if strings.Contains(first, ".") {
		return within(importPath, r.foreign)
	}
	return !within(importPath, r.noStdlib)
}

// within reports whether the path is one of the roots or lies below one.
func within(importPath string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool {
		return importPath == root || strings.HasPrefix(importPath, root+"/")
	})
}

// importsOfModule returns, by package, the imports of all files that are not
// tests. It reads the sources instead of calling `go list`, so that it sees the files of
// every operating system, and `go test` does not reuse an outdated result from its cache.
func importsOfModule(t *testing.T) map[string][]imported {
	t.Helper()
	root := os.DirFS(filepath.Join("..", "..", ".."))
	found := map[string][]imported{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return skipForeignDir(root, name)
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		pkg := path.Dir(name)
		list, err := importsOfFile(root, name)
		found[pkg] = append(found[pkg], list...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// skipForeignDir skips the directories that `go build ./...` skips: hidden ones, test data,
// and other modules.
func skipForeignDir(root fs.FS, dir string) error {
	if dir == "." {
		return nil
	}
	base := path.Base(dir)
	_, err := fs.Stat(root, path.Join(dir, "go.mod"))
	if base[0] == '.' || base[0] == '_' || base == "testdata" || err == nil {
		return fs.SkipDir
	}
	return nil
}

func importsOfFile(root fs.FS, name string) ([]imported, error) {
	src, err := fs.ReadFile(root, name)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, src, parser.ImportsOnly)
	if err != nil {
		return nil, err
	}
	var list []imported
	for _, spec := range file.Imports {
		importPath, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return nil, err
		}
		at := files.Position(spec.Pos())
		list = append(list, imported{importPath, at.Filename + ":" + strconv.Itoa(at.Line)})
	}
	return list, nil
}

func TestARuleAllowsWhatItNames(t *testing.T) {
	r := rule{
		ours:     []string{"fsm", "security/..."},
		foreign:  []string{"github.com/hashicorp/raft"},
		noStdlib: []string{"net", "math/rand"},
	}
	for importPath, want := range map[string]bool{
		"jeton/fsm":                           true,
		"jeton/fsm/inner":                     false,
		"jeton/security":                      true,
		"jeton/security/token":                true,
		"jeton/securityx":                     false,
		"jeton/node":                          false,
		"github.com/hashicorp/raft":           true,
		"github.com/hashicorp/raft/fuzzy":     true,
		"github.com/hashicorp/raft-boltdb/v2": false,
		"github.com/labstack/echo/v4":         false,
		"math":                                true,
		"math/rand":                           false,
		"math/rand/v2":                        false,
		"net":                                 false,
		"net/http":                            false,
		"nets":                                true,
		"fmt":                                 true,
	} {
		if got := r.allows(importPath); got != want {
			t.Errorf("%s: allowed %v, want %v", importPath, got, want)
		}
	}
}
