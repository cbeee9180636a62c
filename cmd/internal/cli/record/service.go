package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/timevalue"
	"jeton/model/resource"
	"jeton/model/service"
)

func serviceCommand(g *group) *cobra.Command {
	cmd := g.command("Say who may call a service, and see who does", `Say who may call a service, and see who does. To put Jeton in front of a live service,
observe it first:

    jeton service create shop/orders --service-url https://orders.example --upstream http://127.0.0.1:8080 --observe
    jeton gateway nginx --services '*/*' > /etc/nginx/conf.d/jeton.conf
    jeton service callers shop/orders
    jeton service suggest shop/orders > orders.yml
    jeton apply -f orders.yml

If the service checks its callers' keys itself, add --forward-keys to the first command.`,
		g.asking(serviceWriteCommand(g, Create)),
		serviceListCommand(g),
		serviceShowCommand(g),
		g.asking(serviceWriteCommand(g, Update)),
		serviceExtendCommand(g),
		serviceRulesCommand(g),
		serviceCallersCommand(g),
		serviceSuggestCommand(g),
		serviceExplainCommand(g),
		serviceCertCommand(g),
		serviceRotateRootsCommand(g),
		g.asking(g.delete("", func(ctx context.Context, c *cli.Client, name string, force bool) error {
			if err := g.confirmChange(ctx, c, name, nil); err != nil {
				return err
			}
			return deleteRecord(ctx, c, g.kind, name, force)
		})),
	)
	g.flags.RegisterNodeURL(cmd.PersistentFlags())
	cmd.PersistentFlags().Lookup("node-url").Hidden = true // only create and update need it, and they show it
	return cmd
}

// adviceAboutURL matches the errors that tell the user to change the address of the node.
var adviceAboutURL = regexp.MustCompile(`(with|in|from) --url`)

// refuseURL hides the shared flag --url behind one that is refused. Scripts for 0.9.0 give the service's address
// there, so taking it for a node's would send the user's credentials to the service.
func refuseURL(cmd *cobra.Command) {
	cmd.Flags().String("url", "", "")
	cmd.Flags().Lookup("url").Hidden = true
	cmd.Args = cobra.MatchAll(func(cmd *cobra.Command, _ []string) error {
		if cmd.Flags().Changed("url") {
			return cli.UsageErrorf("--url is ambiguous in this command: give the service's address as --service-url, and Jeton's as --node-url")
		}
		return nil
	}, cmd.Args)
}

func serviceWriteCommand(g *group, verb Verb) *cobra.Command {
	var cmd *cobra.Command
	var observe bool
	var removed []string
	added := rulesFlag{}
	cmd = g.write(verb, creation{
		createHelp: `Create a service, with the rules that say who may call it. A guard or a gateway enforces them.

    jeton service create shop/orders --service-url https://orders.example --rule 'web: accounts=shop/web'
    jeton service create shop/orders --upstream http://127.0.0.1:8080 --observe`,
		updateHelp: `--rule adds a rule, or replaces the rule with the same name. --public replaces all public paths.
To change only when a rule expires, use 'jeton service extend'.

    jeton service update shop/orders --rule 'reports: accounts=billing/* methods=GET paths=/orders'
    jeton service update shop/orders --rule 'oncall: people=shop-oncall'
    jeton service update shop/orders --rule 'incident-42: people=shop-oncall paths=/admin expires=4h'
    jeton service update shop/orders --remove-rule web
    jeton service update shop/orders --mode enforce --outage 1h`,
		withoutFlag: "allow",
		before: func(_ context.Context, _ *cli.Client, _ string, current resource.Body) error {
			if cmd.Flags().Changed("observe") {
				resource.Set(current, "mode", map[bool]string{true: service.Observe, false: service.Enforce}[observe])
			}
			return changeRules(current, added, removed)
		},
		rehearse: func(_, _ resource.Body) bool { return true },
		after: func(_ context.Context, _ *cli.Client, _ string, _, _ resource.Body) {
			added.noteBothNeeded(g.p)
			added.noteExpiries(g.p)
		},
	})
	refuseURL(cmd)
	g.flags.RegisterNodeURL(cmd.Flags())
	cmd.Flags().BoolVar(&observe, "observe", false, "short for --mode observe; the service is then not protected")
	cmd.Flags().Var(added, "rule", "add a rule, or replace the rule with the same name; the keys are accounts, roles, people, methods, paths and expires; repeat it for each rule")
	if verb == Update {
		cmd.Flags().StringArrayVar(&removed, "remove-rule", nil, "remove the rule with this `name`; repeat it for each rule")
	}
	cmd.MarkFlagsMutuallyExclusive("observe", "mode")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		url := service.NormalURL(cmd.Flags().Lookup("service-url").Value.String())
		nodes := append(g.p.Addresses(g.flags), g.p.RememberedAddresses(g.flags)...)
		if url != "" && slices.ContainsFunc(nodes, func(node string) bool { return service.NormalURL(node) == url }) {
			return cli.UsageErrorf("--service-url is the address of the service, and cannot be that of Jeton; give Jeton's in JETON_URL or --node-url")
		}
		err := run(cmd, args)
		if err != nil && adviceAboutURL.MatchString(err.Error()) {
			return fmt.Errorf("%w; in this command, that flag is --node-url", err)
		}
		return err
	}
	return cmd
}

var errNoRule = cli.NotFound.Errorf("the service has no rule")

func changeRules(settings resource.Body, added rulesFlag, removed []string) error {
	had := resource.Value[map[string]resource.Body](settings, "allow")
	rules := map[string]resource.Body{}
	maps.Copy(rules, had)
	for _, name := range removed {
		if _, exists := had[name]; !exists { // a misspelt name must not look like a revocation
			return fmt.Errorf("%w %s, so nothing was changed; 'jeton service show' lists its rules", errNoRule, cli.Visible(name))
		}
		delete(rules, name)
	}
	maps.Copy(rules, added)
	resource.Set(settings, "allow", rules)
	return nil
}

func serviceListCommand(g *group) *cobra.Command {
	row := func(s assessedService) []string {
		mode := s.value.Mode
		if mode != service.Observe && service.Unprotected(s.value) {
			mode += ",not-protected" // one word, for scripts that split the row
		}
		return []string{s.Name, mode, strconv.Itoa(len(s.value.Allow)), s.value.URL, s.value.Upstream, s.value.Description, string(s.status.State)}
	}
	header := []string{"NAME", "MODE", "RULES", "URL", "UPSTREAM", "DESCRIPTION", "STATE"}
	var cmd *cobra.Command
	cmd = listCommand(g, header, row, func(ctx context.Context, c *cli.Client, selected cli.Selection, add func(assessedService) error) error {
		return g.listServices(ctx, c, selected, cmd.Flag("output").Value.String() != "json", add)
	})
	return cmd
}

func serviceShowCommand(g *group) *cobra.Command {
	var output *cli.Choice
	cmd := g.onRecord("show", "Show a service, its rules and its guards", func(ctx context.Context, c *cli.Client, name string) error {
		s, err := describe[service.Service](ctx, c, g.kind, name)
		if err != nil {
			return err
		}
		g.warn(service.Warnings(s.value))
		facts := g.serviceFacts(ctx, c, s, true)
		if facts.Guards.MissingNodes != nil { // a finding says so
			g.p.MarkLimited()
		}
		facts.KeepGuardsOf(name)
		report := c.Assess(facts)
		status := serviceStatus{report.Services[name], report.Findings.About(name), facts.Guards.Guards}
		return g.p.Print(output, assessedService{s, status}, func(w io.Writer) error {
			defer cli.WriteFindings(w, status.Findings)
			lines := cli.Details{{"name", name}, {"mode", s.value.Mode}, {"state", string(status.State)}}
			if s.value.Mode == service.Observe {
				lines[1][1] += ": not protected, every request passes"
			} else if path := service.OpenPath(s.value); path != "" {
				lines[1][1] += ": not protected, the public path " + path + " covers everything below it"
			}
			return cmp.Or(append(lines, fieldDetails(g.kind, s.JSON, "mode", "allow")...).Write(w), writeRules(w, s.value.Allow), status.writeGuards(w))
		})
	})
	output = cli.OutputFlag(cmd.Flags())
	return cmd
}

func writeRules(w io.Writer, rules map[string]service.Rule) error {
	if fmt.Fprintln(w); len(rules) == 0 {
		return cli.Text("It has no rules.\n")(w)
	}
	t := cli.Table{Header: []string{"RULE", "ACCOUNTS", "ROLES", "METHODS", "PATHS", "PEOPLE" + cli.OptionalColumn}}
	anyExpires := slices.ContainsFunc(slices.Collect(maps.Values(rules)), service.Rule.IsTemporary)
	if anyExpires {
		t.Header = append(t.Header[:len(t.Header)-1], "PEOPLE", "EXPIRES")
	}
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		r := rules[name]
		row := []string{name, anyOr(r.Accounts), anyOr(r.Roles), anyOr(r.Methods), anyOr(r.Paths)}
		if r.People != nil {
			row = []string{name, "(none)", "(none)", anyOr(r.Methods), anyOr(r.Paths)}
		}
		if anyExpires {
			row = append(row, cli.RoleList(r.People), expiryOf(r))
		} else if r.People != nil {
			row = append(row, cli.RoleList(r.People))
		}
		t.Rows = append(t.Rows, row)
	}
	return t.Write(w)
}

// expiryOf shows when a rule ends, or returns "" for a permanent rule.
func expiryOf(r service.Rule) string {
	switch {
	case !r.IsTemporary():
		return ""
	case r.HasExpired(time.Now()):
		return timevalue.InstantText(r.Expires) + " (expired)"
	}
	return timevalue.InstantText(r.Expires)
}

// anyOr shows a condition of a rule.
func anyOr(values []string) string { return cmp.Or(cli.RoleList(values), "(any)") }

func serviceExplainCommand(g *group) *cobra.Command {
	var q jetonclient.ServiceQuestion
	var output *cli.Choice
	cmd := g.onRecord("explain", "Show which rule admits a request, or why none does", func(ctx context.Context, c *cli.Client, name string) error {
		q.Method = strings.ToUpper(q.Method)
		e, err := c.API.ExplainService(ctx, name, q)
		if err != nil {
			return serviceError(c, name, err)
		}
		text := e.Outcome + "\n"
		for _, reason := range e.Reasons {
			text += "  " + cli.Visible(reason) + "\n"
		}
		if err := g.p.Print(output, e, cli.Text(text)); err != nil || e.Outcome == "allowed" || e.Outcome == "public" {
			return err
		}
		if e.Outcome != "refused" {
			return cli.Uncertain.Errorf("no rule is known to admit this request")
		}
		if q.Account != "" { // a misspelled account must not pass for the expected refusal
			if _, err := c.Account(ctx, q.Account); err != nil && !errors.Is(err, cli.Denied) && !cli.IsStatus(err, http.StatusForbidden) {
				return fmt.Errorf("this request would be refused; %w", err)
			}
		}
		return cli.No.Errorf("this request would be refused")
	})
	cmd.Long = `Show which rule admits a request, or why none does. No request is sent to the service.

    jeton service explain shop/orders --account billing/report --method GET --path /orders/7/invoice
    jeton service explain shop/orders --people shop-oncall

The exit code is 1 unless a rule admits the request or its path is public, also in mode observe.
With --detailed-exit-codes, only a refusal has the code 8.`
	cmd.Flags().StringVar(&q.Account, "account", "", "the caller's `account`; without it, a caller without a credential")
	cmd.Flags().StringArrayVar(&q.Roles, "role", nil, "a `role` to which the caller's token is narrowed; repeat it for several")
	cmd.Flags().StringArrayVar(&q.People, "people", nil, "ask about a person with this `role` instead of an account; repeat it for several")
	cmd.Flags().StringVar(&q.Method, "method", "GET", "the request's `method`")
	cmd.Flags().StringVar(&q.Path, "path", "/", "the request's `path`, as the caller sends it")
	output = cli.OutputFlag(cmd.Flags())
	return cmd
}

// serviceError explains the error of a request about one service.
func serviceError(c *cli.Client, name string, err error) error {
	if cli.IsNotFound(err) {
		return unlisted(c, resource.Services, name)
	}
	return c.Explained(err)
}
