package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/codes"
	"jeton/internal/text/timevalue"
	"jeton/model/clustersettings"
	"jeton/node/settings"
)

func SettingsCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{Use: "settings", Short: "Show and change the settings of the cluster"},
		settingsListCommand(p, &f),
		settingsSetCommand(p, &f),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

func settingsListCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the settings of the cluster", Args: cobra.NoArgs}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		all, err := c.API.Settings(ctx)
		if err != nil {
			return c.Explained(err)
		}
		t := cli.Table{Header: []string{"NAME", "VALUE", "SOURCE"}}
		t.Rows = slices.Concat(settingRows(all.Persistent, "set"), settingRows(all.Defaults, "default"))
		return p.Print(output, all, t.Write)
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

// weakSettings says what protection a value takes away.
var weakSettings = map[string]string{
	"auth.consistency=available":  "a node that is cut off may now accept a revoked credential, for up to auth.available.max_age",
	"service_token.max_lifetime=": "without service_token.max_lifetime, new tokens need not expire",
}

func settingsSetCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set NAME=VALUE...",
		Short: "Change settings of the cluster",
		Long: `Change settings of the cluster: all that you name, or none of them. Commas separate
the values of a list, which replace the whole list. An empty value restores the default:

    jeton settings set oauth.issuer=https://jeton.example auth.lease=

The settings of one node are in its jeton.yml instead.`,
		Args: cobra.MinimumNArgs(1),
	}
	output := cli.OutputFlag(cmd.Flags())
	values := map[string]string{}
	cmd.PreRunE = func(_ *cobra.Command, args []string) (err error) {
		for i, arg := range args {
			name, value, ok := strings.Cut(arg, "=")
			if !ok || name == "" {
				return cli.UsageErrorf("argument %d must have the form NAME=VALUE, without spaces, such as auth.lease=5s", i+1)
			}
			if _, twice := values[name]; twice {
				return cli.UsageErrorf("argument %d repeats a setting; name it once, and separate the values of a list by commas", i+1)
			}
			if clustersettings.IsDuration(name) && value != "" {
				if value, err = timevalue.APIDuration(value); err != nil {
					return fmt.Errorf("%s %w; nothing was changed", name, err)
				}
			}
			values[name] = value
		}
		return nil
	}
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		set, err := c.API.ChangeSettings(ctx, values)
		if err != nil {
			return explainUnknownSetting(c, c.Explained(err))
		}
		for _, name := range slices.Sorted(maps.Keys(values)) {
			if lost := weakSettings[name+"="+values[name]]; lost != "" {
				p.Notef("warning: %s", lost)
			}
		}
		return p.Print(output, set, cli.Text("set "+cli.Visible(strings.Join(slices.Sorted(maps.Keys(values)), ", "))+"\n"))
	})
	return cmd
}

// explainUnknownSetting says where to find a setting that the cluster does not have. It returns other errors unchanged.
func explainUnknownSetting(c *cli.Client, err error) error {
	refused, responded := errors.AsType[*jetonclient.Error](err)
	if !responded || !cli.HasCode(refused, codes.UnknownSetting) {
		return err
	}
	if name := refused.Details["setting"]; settings.Exists(name) {
		return fmt.Errorf("%s is a setting of each node, so nothing was changed; set it in the node's jeton.yml, and restart the node", name)
	}
	return fmt.Errorf("%w\na node's settings are in its jeton.yml; list the cluster's with: %s", err, c.Command("jeton settings list", ""))
}
