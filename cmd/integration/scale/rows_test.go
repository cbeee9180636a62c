package scale_test

import (
	"slices"
	"strings"
)

// aim is the most that a row's bytes and processor time may grow with ten times the records.
type aim struct{ bytes, time float64 }

var (
	// one is for a question about one record, one account, or the tokens of one namespace.
	one = aim{1.5, 1.5}
	// search is for a short answer for which the node may read every record.
	search = aim{1.5, 12}
	// all is for an answer that may grow with the cluster.
	all = aim{12, 12}
	// bulk is for work that leaves so much garbage that the collector runs. The smaller node's trees are flatter, and
	// its heap fits the processor's caches better.
	bulk = aim{12, 15}
)

// row is a command line, or the path of a page below /_console.
type row struct {
	line  string
	aim   aim
	shows string // is in the output, so that an empty answer cannot meet the aim
}

func (r row) isPage() bool { return strings.HasPrefix(r.line, "/") }

// rows name the records of world.fill. The namespace shop is the same in both clusters.
var rows = slices.Concat(commands, pages, startAndPrune)

var commands = []row{
	{"token list", all, "shop/web/host"},
	{"token list --expiring 30d", search, "shop/web/host"},
	{"token list --unused 90d", search, "NAME"},
	{"token list --created-by alice", search, "shop/web/host"},
	{"token list */web", search, "shop/web/host"},
	{"token list sh*", one, "shop/web/host"},
	{"token list shop", one, "shop/web/host"},
	{"token list shop/web", one, "host"},
	{"token list shop/web --expiring 30d", one, "shop/web/host"},
	{"token list shop/web --unused 90d", one, "NAME"},
	{"token list shop/web --imported", one, "shop/web/key"},
	{"token list shop/web --created-by elastic", search, "shop/web/key"}, // any record can make the name ambiguous
	{"token list devices/sensor", bulk, "key-000001"},
	{"token list devices/sensor/key-000001", one, "key-000001"},
	{"token show devices/sensor/key-000001", one, "key-000001"},
	{"token inspect shop/web", one, "host"},
	{"token rotate devices/sensor/key-000002 --grace 0", one, ""},
	{"account list", all, "shop/web"},
	{"account list shop", all, "shop/web"},
	{"account list shop/web", one, "shop/web"},
	{"account show shop/web", one, "shop/web"},
	{"account show devices/sensor", one, "devices/sensor"},
	{"trust list", all, "shop/web"},
	{"trust list shop/web", one, "shop/web"},
	{"trust show shop/web/main", one, "main"},
	{"issuer list", search, "github"},
	{"issuer show github", one, "github"},
	{"service list", all, "shop/orders"},
	{"service list shop", all, "shop/orders"},
	{"service list shop/orders", one, "shop/orders"},
	{"service show shop/orders", one, "shop/web"},
	{"service rules shop/orders", one, "shop/web"},
	{"service rules */*", all, "shop/web"},
	{"service callers shop/orders", one, ""},
	{"service explain shop/orders --account shop/web", one, "web"},
	{"user list", all, "alice"},
	{"user show alice", one, "alice"},
	{"user left-behind alice", search, "shop/web/host"},
	{"role list", all, "shop"},
	{"role show shop", one, "monitor"},
	{"role show common", one, "monitor"},
	{"role-mapping list", all, "shop"},
	{"role-mapping show shop", one, "shop"},
	{"budget", all, "shop"},
	{"fleet list", all, ""},
	{"node list", one, "NAME"},
	{"settings list", one, "oauth.issuer"},
	{"whoami", one, "elastic"},
	{"status", all, ""}, // it judges every service; the command's own test shows that more tokens cost no bytes
	{"status -o json", all, "findings"},
	{"export", all, "shop/orders"},
	{"export shop", all, "shop/orders"},
	{"apply -f all.yml", all, ""},
	{"apply -f shop.yml", all, ""},
}

var pages = []row{
	{"/", search, "Overview"},
	{"/services", all, "/orders"},
	{"/service?service=shop/orders", one, "shop/web"},
	{"/change-rule-of-service?service=shop/orders", one, "Add rule"},
	{"/extend-rule-of-service?service=shop/repairs&rule=incident", one, "Set expiry"},
	{"/fleet", all, "Fleet"},
	{"/accounts", search, "shop/web"},
	{"/account?account=shop/web", one, "host"},
	{"/account?account=devices/sensor", one, "key-000001"},
	{"/tokens", search, "key-000001"},
	{"/tokens?show=expiring-30", search, "host"},
	{"/tokens?sort=created", search, "key-"},
	{"/new-token", search, "Choose"},
	{"/rotate-token?account=devices/sensor&token=key-000001", one, "key-000001"},
	{"/leaked-token", one, "form"},
	{"/trusts", all, "shop/web"},
	{"/trust?account=shop/web&trust=main", one, "github"},
	{"/create-trust?account=shop/web", one, "github"},
	{"/explain-trusts", one, "form"},
	{"/issuers", search, "github"},
	{"/issuer?issuer=github", all, "github"}, // it lists all trusts, because they have this issuer
	{"/users", all, "alice"},
	{"/user?user=alice", one, "alice"},
	{"/people", search, "carol"},
	{"/person?user=carol", one, "carol"},
	{"/whoami", one, "elastic"},
	{"/left-behind?user=alice", search, "host"},
	{"/left-behind?user=elastic", search, "key-"},
	{"/roles", all, "common"},
	{"/role?role=shop", one, "shop/web"},
	{"/role?role=common", search, "team-"},
	{"/role-mappings", all, "shop"},
	{"/role-mapping?role_mapping=shop", one, "shop"},
	{"/audit", all, "Audit"},
}

// withoutRow has the commands and pages that read no records of the cluster.
var withoutRow = []string{"users list", "service-tokens list", "/sign-in", "/static/{version}/{file}", "/{other...}"}
