package record

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/model/service"
)

func serviceRulesCommand(g *group) *cobra.Command {
	var output *cli.Choice
	cmd := g.onServices("rules", "List who may call services, for an access review", func(ctx context.Context, c *cli.Client, selected cli.Selection) error {
		header := []string{"SERVICE", "RULE", "WHO", "METHODS", "PATHS", "EXPIRES", "LAST CALL"}
		return review[service.Service, access]{key: "rules", header: header, rowsOf: accessTo, cells: access.row}.print(ctx, g, c, output, selected)
	})
	cmd.Long = `List who may call the matching services that you may see. Every rule has a row, even if it is
unused or has expired. Public paths, CORS preflights and observed services have rows too, because
they need no credential. Times are in UTC.
` + cli.SelectionUsage + `

    jeton service rules shop/orders
    jeton service rules '*/*' -o csv > review.csv

Rules are shown as they are written. To ask about one account, use 'jeton service explain'.`
	output = cli.OutputFlag(cmd.Flags()).WithCSV()
	return cmd
}

// access is a row of service rules: a rule, or a setting that lets requests pass without a credential.
type access struct {
	Service string `json:"service"`
	Mode    string `json:"mode"`
	Type    string `json:"type"` // rule, public, cors_preflight or observe
	Name    string `json:"rule,omitempty"`
	service.Rule
	Expired  bool  `json:"expired"`
	Usage    usage `json:"usage"`
	LastSeen int64 `json:"last_seen,omitempty"`
	service.Coverage
}

// usage keeps a reviewer from taking every row without a last call for an unused rule.
type usage string

const (
	usageUsed       usage = "used"
	usageUnused     usage = "unused"
	usageUnknown    usage = "unknown"
	usageNotCounted usage = "not_counted"
)

func accessTo(name string, s service.Service, calls service.Callers) (rows []access) {
	lastSeen := map[string]int64{} // "" has the calls that no rule admits, which pass in mode observe
	for _, c := range calls.Callers {
		lastSeen[c.Rule] = max(lastSeen[c.Rule], c.LastSeen)
	}
	add := func(a access) {
		a.Service, a.Mode, a.Coverage, a.Expired = name, s.Mode, calls.Coverage, a.HasExpired(time.Now())
		a.Usage = cmp.Or(a.Usage, a.countedUsage())
		rows = append(rows, a)
	}
	if s.Mode == service.Observe {
		add(access{Type: service.Observe, LastSeen: lastSeen[""]})
	}
	if len(s.Public) > 0 {
		add(access{Type: "public", Rule: service.Rule{Paths: s.Public}, Usage: usageNotCounted})
	}
	if s.CORSPreflight {
		add(access{Type: "cors_preflight", Rule: service.Rule{Methods: []string{http.MethodOptions}}, Usage: usageNotCounted})
	}
	for _, rule := range slices.Sorted(maps.Keys(s.Allow)) {
		add(access{Type: "rule", Name: rule, Rule: s.Allow[rule], LastSeen: lastSeen[rule]})
	}
	return rows
}

func (a access) countedUsage() usage {
	switch {
	case a.LastSeen != 0:
		return usageUsed
	case a.Complete:
		return usageUnused
	}
	return usageUnknown
}

// Cells implements cli.CSVRow.
func (a access) Cells() cli.Cells {
	return cli.Cells{
		{"service", a.Service}, {"mode", a.Mode}, {"type", a.Type}, {"rule", a.Name},
		{"accounts", cli.RoleList(a.Accounts)}, {"roles", cli.RoleList(a.Roles)}, {"people", cli.RoleList(a.People)},
		{"methods", cli.RoleList(a.Methods)}, {"paths", cli.RoleList(a.Paths)},
		{"expires", cli.CSVTime(cli.UnixMilli(a.Expires))}, {"expired", strconv.FormatBool(a.Expired)},
		{"usage", string(a.Usage)}, {"last_seen", cli.CSVTime(a.LastSeen)},
		{"since", cli.CSVTime(a.Since)}, {"complete", strconv.FormatBool(a.Complete)},
	}
}

func (a access) row() []string {
	return []string{a.Service, cmp.Or(a.Name, "("+a.Type+")"), a.who(), anyOr(a.Methods), anyOr(a.Paths), cmp.Or(expiryOf(a.Rule), "never"), a.lastCall()}
}

// who shows the callers in the syntax of --rule.
func (a access) who() string {
	var conditions []string
	for key, values := range map[string][]string{"accounts": a.Accounts, "roles": a.Roles, "people": a.People} {
		if values != nil {
			conditions = append(conditions, key+"="+cli.RoleList(values))
		}
	}
	slices.Sort(conditions)
	return cmp.Or(strings.Join(conditions, " "), "(anybody)")
}

// lastCall is in UTC, like the expiry in the same row.
func (a access) lastCall() string {
	switch {
	case a.Usage == usageNotCounted:
		return "not counted"
	case a.Usage == usageUnknown:
		return "unknown"
	case a.Usage == usageUnused:
		return "none since " + cli.CSVTime(a.Since)
	case !a.Complete:
		return cli.CSVTime(a.LastSeen) + " or later"
	}
	return cli.CSVTime(a.LastSeen)
}
