package main

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

const settingsPath = "/_cluster/settings?flat_settings=true"

// clusterSettings is the output of -o json. A value is a string, or a list of strings.
type clusterSettings struct {
	Persistent map[string]json.RawMessage `json:"persistent"`
	Defaults   map[string]json.RawMessage `json:"defaults,omitempty"`
}

func (p *program) settingsCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{Use: "settings", Short: "Show and change the settings of the cluster"},
		p.settingsListCommand(&f),
		p.settingsSetCommand(&f),
	)
	f.register(cmd.PersistentFlags())
	return cmd
}

func (p *program) settingsListCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the settings of the cluster", Args: cobra.NoArgs}
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		var all clusterSettings
		if err := c.do(ctx, request{method: http.MethodGet, path: settingsPath + "&include_defaults=true"}, &all); err != nil {
			return err
		}
		t := table{header: []string{"NAME", "VALUE", "SOURCE"}}
		t.rows = slices.Concat(settingRows(all.Persistent, "set"), settingRows(all.Defaults, "default"))
		return p.print(output, all, t.write)
	})
	return cmd
}

func settingRows(settings map[string]json.RawMessage, source string) (rows [][]string) {
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		values := []string{""}
		if json.Unmarshal(settings[name], &values[0]) != nil && json.Unmarshal(settings[name], &values) != nil {
			values = []string{string(settings[name])}
		}
		rows = append(rows, []string{name, strings.Join(values, ","), source})
	}
	return rows
}

func (p *program) settingsSetCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set NAME=VALUE...",
		Short: "Change settings of the cluster",
		Long: `Change settings of the cluster: all that you name, or none of them. Commas separate
the values of a list, and an empty value restores the default:

    jeton settings set oauth.issuer=https://jeton.example auth.lease=

The settings of one node are in its jeton.yml instead.`,
		Args: cobra.MinimumNArgs(1),
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	values := map[string]*string{}
	cmd.PreRunE = func(_ *cobra.Command, args []string) error {
		for i, arg := range args {
			name, value, ok := strings.Cut(arg, "=")
			if _, twice := values[name]; !ok || name == "" || twice {
				return usageErrorf("argument %d must have the form NAME=VALUE, with a name that no other has", i+1)
			}
			values[name] = nil
			if value != "" {
				values[name] = &value
			}
		}
		return nil
	}
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		var set clusterSettings
		body := map[string]map[string]*string{"persistent": values}
		if err := c.do(ctx, request{method: http.MethodPut, path: settingsPath, body: body}, &set); err != nil {
			return err
		}
		return p.print(output, set, text("set "+visible(strings.Join(slices.Sorted(maps.Keys(values)), ", "))+"\n"))
	})
	return cmd
}
