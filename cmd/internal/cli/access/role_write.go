package access

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/record"
	"jeton/model/account"
)

const maxRoleFile = 16 << 20

func roleWriteCommand(p *cli.Program, f *cli.ClientFlags, verb record.Verb) *cobra.Command {
	var applications []string
	var delegation account.Delegation
	var file string
	w := &record.Writing{Verb: verb}
	cmd := &cobra.Command{
		Use:   string(verb) + " NAME",
		Short: "Create a role",
		Long: `Create a role, by default one without privileges: a gateway can ask for the role itself.
With --application, it also has privileges in applications of yours, which you name as you
like:

    jeton role create inventory-read --application inventory:read

With --manage, its holders manage some service accounts and their credentials themselves:

    jeton role create shop-admin --manage 'shop/*' --may-grant 'shop-*'

For all other privileges, such as those in the cluster itself, write the role as JSON.
The privilege manage_security changes accounts, tokens, services, users and roles.

` + readOnlyHelp,
		Args: cobra.ExactArgs(1),
	}
	if verb == record.Update {
		cmd.Short, cmd.Long = "Change a role", `Change a role. The command changes only the settings whose flags you give.
--application, --manage and --may-grant each replace their whole list. --file replaces the whole role.`
	} else {
		cmd.Flags().BoolVar(&w.Replace, "replace", false, "if it exists already, replace the whole role")
	}
	cmd.Flags().StringArrayVar(&applications, "application", nil, "grant `APPLICATION:PRIVILEGE` on all resources; separate several privileges by commas, and repeat it for several applications")
	cmd.Flags().StringSliceVar(&delegation.Names, "manage", nil, "`pattern` of the service accounts that holders of the role manage; may be repeated")
	cmd.Flags().StringSliceVar(&delegation.Roles, "may-grant", nil, "`pattern` of the roles that they may give to those accounts; may be repeated")
	cmd.Flags().StringVarP(&file, "file", "f", "", "`file` with the role as the API takes and 'jeton role show' prints it, - for stdin")
	verb.Replaces(cmd, "the whole list", "application", "manage", "may-grant")
	verb.Replaces(cmd, "the whole role", "file")
	w.Register(cmd)
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if file != "" && len(applications) > 0 {
			return cli.UsageErrorf("give --application or --file, not both")
		}
		if slices.ContainsFunc(applications, func(text string) bool { return strings.HasPrefix(text, "cluster:") }) {
			return cli.UsageErrorf("--application gives no privilege in Jeton itself: give cluster privileges with --file, as 'jeton role create --help' shows")
		}
		return checkDelegationFlags(cmd, verb, delegation)
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		role, err := roleOfFlags(args[0], applications, delegation)
		settings := role.Settings()
		if err == nil && file != "" {
			// It is sent as it was written, so that the node finds its mistakes.
			if settings, err = p.ReadJSONObject(file, maxRoleFile, `{"cluster":["monitor"]}`); err != nil {
				err = fmt.Errorf("--file: %w", err)
			}
		}
		if err != nil {
			return err
		}
		result, err := record.Put(ctx, p, c, jetonclient.RoleKind, args[0], w, func(current jetonclient.Fields) (json.Marshaler, error) {
			if verb == record.Update && file == "" {
				updated, err := updatedRole(current, role, delegation, cmd.Flags().Changed)
				if err != nil {
					return nil, err
				}
				return updated, w.ConfirmDrops(p, record.PrivilegesOf(current), record.PrivilegesOf(updated))
			}
			return settings, w.ConfirmDrops(p, record.PrivilegesOf(current), record.PrivilegesOf(settings))
		})
		if err != nil {
			return err
		}
		return p.Changed(output, args[0], result)
	})
	return cmd
}

func roleOfFlags(name string, applications []string, delegation account.Delegation) (jetonclient.Role, error) {
	role := jetonclient.Role{Name: name}
	for _, text := range applications {
		application, privileges, _ := strings.Cut(text, ":")
		if application == "" || privileges == "" {
			return role, cli.UsageErrorf("--application must have the form APPLICATION:PRIVILEGE, such as inventory:read")
		}
		role.Applications = append(role.Applications, jetonclient.ApplicationPrivileges{Application: application, Privileges: strings.Split(privileges, ","), Resources: []string{"*"}})
	}
	if len(delegation.Names) == 0 {
		return role, nil
	}
	global, err := json.Marshal(delegation.Global())
	role.Other = map[string]json.RawMessage{"global": global}
	return role, err
}

// updatedRole returns the current role with the parts whose flags are given. flagged is the role of those flags.
func updatedRole(current jetonclient.Fields, flagged jetonclient.Role, d account.Delegation, given func(flag string) bool) (jetonclient.Fields, error) {
	role := maps.Clone(current)
	if given("application") {
		role["applications"], _ = json.Marshal(flagged.Applications) // they have only strings
	}
	if !given("manage") && !given("may-grant") {
		return role, nil
	}
	global := account.Global{}
	_ = json.Unmarshal(current["global"], &global) // most roles have none
	had, _ := account.Descriptor{Global: global}.Delegation()
	if !given("manage") {
		d.Names = had.Names
	}
	if !given("may-grant") {
		d.Roles = had.Roles
	}
	if len(d.Names) == 0 {
		return nil, errNoAccounts
	}
	maps.Copy(global, d.Global())
	role["global"], _ = json.Marshal(global)
	return role, nil
}

var errNoAccounts = cli.UsageErrorf("name the accounts that the role manages, as in --manage 'shop/*'")

func checkDelegationFlags(cmd *cobra.Command, verb record.Verb, d account.Delegation) error {
	given := cmd.Flags().Changed
	switch {
	case !given("manage") && !given("may-grant"):
		return nil
	case given("file"):
		return cli.UsageErrorf("give --manage or --file, not both")
	case len(d.Names) == 0 && (verb == record.Create || given("manage")):
		return errNoAccounts
	}
	for _, pattern := range d.Names {
		if !strings.ContainsAny(pattern, "/*?") {
			return cli.UsageErrorf("--manage %s matches no account, because their names have the form NAMESPACE/NAME; for a whole namespace, add /*", cli.Visible(pattern))
		}
	}
	return nil
}
