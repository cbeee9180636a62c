package filetools

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"jeton/auth/files"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/safetext"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/node/settings"
)

// UsersTool is the name of Elasticsearch's tool. When the program is called by it, the
// program is only this command.
const UsersTool = "elasticsearch-users"

type users struct{ localTool }

func UsersCommand(p *cli.Program, name string) *cobra.Command {
	t := &users{localTool{Program: p}}
	return t.complete(&cobra.Command{
		Use:   name,
		Short: "Manage the users in this node's own files; 'jeton user' has the cluster's",
		Long: `Manage the users in the files users and users_roles of a node's config directory.

Only the node with these files accepts them. It reloads the files within seconds. For
users that every node accepts, use 'jeton user'.`,
	}, t.addCommand(), t.passwdCommand(), t.rolesCommand(), t.listCommand(), t.deleteCommand())
}

// prepare finds the config directory and the node's settings.
func (t *users) prepare(cmd *cobra.Command) (dir string, s settings.Settings, err error) {
	dir, s, err = t.localTool.prepare(cmd, exitConfig)
	if err == nil && t.verbose {
		fmt.Fprintf(t.Stderr, "The users are in [%s], and their roles in [%s]\n", filepath.Join(dir, "users"), filepath.Join(dir, "users_roles"))
	}
	return dir, s, err
}

func (t *users) addCommand() *cobra.Command {
	var password passwordFlags
	var roles string
	cmd := &cobra.Command{
		Use:   "useradd NAME",
		Short: "Add a user",
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.add(cmd, args, password, roles)
		},
	}
	password.register(cmd)
	cmd.Flags().StringVarP(&roles, "roles", "r", "", "`role` of the user; separate several by commas")
	cli.AllowEmpty(cmd.Flags(), "roles")
	return cmd
}

func (t *users) add(cmd *cobra.Command, args []string, password passwordFlags, list string) error {
	name, err := parseUsername(cmd, args)
	if err != nil {
		return err
	}
	roles, err := parseRoles(list)
	if err != nil {
		return err
	}
	dir, s, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	hash, err := t.hashNewPassword(cmd, password, s.PasswordHashing)
	if err != nil {
		return err
	}
	if err := t.warnUnknownRoles(dir, roles); err != nil {
		return err
	}
	warnings, err := files.AddUser(dir, name, hash, roles)
	t.warn(warnings)
	return userFileError(t.WarnIfNotDurable(err), dir, name)
}

func (t *users) passwdCommand() *cobra.Command {
	var password passwordFlags
	cmd := &cobra.Command{
		Use:   "passwd NAME",
		Short: "Change the password of a user",
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.passwd(cmd, args, password)
		},
	}
	password.register(cmd)
	return cmd
}

func (t *users) passwd(cmd *cobra.Command, args []string, password passwordFlags) error {
	name, err := parseUsername(cmd, args)
	if err != nil {
		return err
	}
	dir, s, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	hash, err := t.hashNewPassword(cmd, password, s.PasswordHashing)
	if err != nil {
		return err
	}
	warnings, err := files.SetPassword(dir, name, hash)
	t.warn(warnings)
	return userFileError(t.WarnIfNotDurable(err), dir, name)
}

func (t *users) rolesCommand() *cobra.Command {
	var add, remove string
	cmd := &cobra.Command{
		Use:   "roles NAME",
		Short: "Show or change the roles of a user",
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.roles(cmd, args, add, remove)
		},
	}
	cmd.Flags().StringVarP(&add, "add", "a", "", "`role` to add; separate several by commas")
	cmd.Flags().StringVarP(&remove, "remove", "r", "", "`role` to remove; separate several by commas")
	cli.AllowEmpty(cmd.Flags(), "add")
	cli.AllowEmpty(cmd.Flags(), "remove")
	return cmd
}

func (t *users) roles(cmd *cobra.Command, args []string, addList, removeList string) error {
	name, err := parseUsername(cmd, args)
	if err != nil {
		return err
	}
	add, err := parseRoles(addList)
	if err != nil {
		return err
	}
	remove, err := parseRoles(removeList)
	if err != nil {
		return err
	}
	dir, _, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	if len(add)+len(remove) == 0 {
		return t.show(dir, name)
	}
	if err := t.warnUnknownRoles(dir, add); err != nil {
		return err
	}
	warnings, err := files.ChangeUserRoles(dir, name, add, remove)
	t.warn(warnings)
	return userFileError(t.WarnIfNotDurable(err), dir, name)
}

func (t *users) listCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list [NAME]",
		Short: "List all users, or one user, with their roles",
		Args:  cobra.ArbitraryArgs,
		RunE:  t.list,
	}
}

func (t *users) list(cmd *cobra.Command, args []string) error {
	if len(args) > 1 {
		return toolUsageError(cmd, fmt.Sprintf("Expected at most one argument, username, found extra: [%s]", cli.WithExtra(args, 1, ", ")))
	}
	dir, _, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	return t.show(dir, args...)
}

// show prints the named users, or all users, with their roles.
func (t *users) show(dir string, names ...string) error {
	all, wrong, err := files.ReadUsers(dir)
	if err != nil {
		return userFileError(err, dir, "")
	}
	for _, e := range wrong {
		t.warn([]string{fmt.Sprintf("[%s] %v", dir, e)})
	}
	known, err := t.knownRoles(dir)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		names = all.Names()
	}
	text := "No users found\n"
	if len(names) > 0 {
		text, err = describe(all, names, known, roleFile(dir))
	}
	if err != nil {
		return userFileError(err, dir, names[0])
	}
	if _, err := fmt.Fprint(t.Stdout, safetext.Lines(text)); err != nil {
		return &cli.ToolError{Code: exitIO, Message: err.Error()}
	}
	return nil
}

// describe returns a line for each user. An asterisk marks an unknown role.
func describe(all *files.Users, names []string, known func(role string) bool, rolesPath string) (string, error) {
	var b strings.Builder
	marked := false
	for _, name := range names {
		user, ok := all.Lookup(name)
		if !ok {
			return "", files.ErrUserNotFound
		}
		shown := make([]string, len(user.Roles))
		for i, role := range user.Roles {
			if shown[i] = role; !known(role) {
				shown[i], marked = role+"*", true
			}
		}
		if len(shown) == 0 {
			shown = []string{"-"}
		}
		fmt.Fprintf(&b, "%-15s: %s\n", name, strings.Join(shown, ","))
	}
	if marked {
		fmt.Fprintf(&b, "\n [*]   Role is not in the [%s] file. If the role has been created using the API, please disregard this message.\n", rolesPath)
	}
	return b.String(), nil
}

func (t *users) deleteCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "userdel NAME",
		Short: "Delete a user",
		Args:  cobra.ArbitraryArgs,
		RunE:  t.delete,
	}
}

func (t *users) delete(cmd *cobra.Command, args []string) error {
	name, err := parseUsername(cmd, args)
	if err != nil {
		return err
	}
	dir, _, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	warnings, err := files.DeleteUser(dir, name)
	t.warn(warnings)
	return userFileError(t.WarnIfNotDurable(err), dir, name)
}

// parseUsername parses the only argument of a command.
func parseUsername(cmd *cobra.Command, args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", toolUsageError(cmd, "Missing username argument")
	case len(args) > 1:
		return "", toolUsageError(cmd, fmt.Sprintf("Expected a single username argument, found extra: [%s]", cli.WithExtra(args, 1, ", ")))
	}
	name := args[0]
	if err := account.CheckName("user", name); err != nil {
		return "", invalidUsername(name, err.Error())
	}
	if _, reserved := account.LookupReservedUser(name); reserved {
		return "", invalidUsername(name, fmt.Sprintf("Username [%s] is reserved and may not be used.", name))
	}
	return name, nil
}

func invalidUsername(name, reason string) error {
	return &cli.ToolError{Code: exitData, Message: fmt.Sprintf("Invalid username [%s]... %s", cli.Visible(name), reason)}
}

// parseRoles parses a list of roles, separated by commas.
func parseRoles(list string) ([]string, error) {
	if list == "" {
		return nil, nil
	}
	roles := strings.Split(list, ",")
	for _, role := range roles {
		if err := account.CheckName("role", role); err != nil {
			return nil, &cli.ToolError{Code: exitData, Message: fmt.Sprintf("Invalid role [%s]... %v", cli.Visible(role), err)}
		}
	}
	return roles, nil
}

const maxBcryptPassword = 72 // bytes; bcrypt ignores more

// passwordFlags have the new password.
type passwordFlags struct{ value, file string }

func (f *passwordFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&f.value, "password", "p", "", "the new `password`; other users on this machine may see it")
	cmd.Flags().StringVar(&f.file, "password-file", "", "`file` with the new password, - for stdin")
}

// hashNewPassword reads the new password and hashes it. Without flags, the terminal or stdin
// has the password.
func (t *users) hashNewPassword(cmd *cobra.Command, f passwordFlags, algorithmName string) (token.Hash, error) {
	algorithm, err := token.ParseAlgorithm(algorithmName)
	if err != nil {
		return token.Hash{}, &cli.ToolError{Code: exitConfig, Message: err.Error()}
	}
	password, err := t.newPassword(cmd, f)
	if err != nil {
		return token.Hash{}, err
	}
	if err := checkPassword(password, algorithm); err != nil {
		return token.Hash{}, err
	}
	warnings, err := cli.CheckNewPassword(password)
	if err != nil {
		return token.Hash{}, &cli.ToolError{Code: exitData, Message: err.Error()}
	}
	t.warn(warnings)
	hash, err := algorithm.Hash(token.SecretFrom(password))
	if err != nil {
		return token.Hash{}, &cli.ToolError{Code: exitCode, Message: err.Error()}
	}
	return hash, nil
}

func (t *users) newPassword(cmd *cobra.Command, f passwordFlags) (string, error) {
	given := cmd.Flags().Changed("password")
	switch {
	case given && f.file != "":
		return "", toolUsageError(cmd, "Options -p and --password-file exclude each other")
	case given:
		return f.value, nil
	case f.file != "" && !t.IsTyped(f.file):
		password, err := t.ReadSecret(f.file)
		return password, readPasswordError(err)
	}
	password, err := t.AskNewPassword("Enter new password: ", "Retype new password: ")
	if errors.Is(err, cli.ErrMismatch) {
		return "", &cli.ToolError{Code: exitData, Message: "Password mismatch"}
	}
	return password, readPasswordError(err)
}

func checkPassword(password string, algorithm token.Algorithm) error {
	switch {
	case utf8.RuneCountInString(password) < cli.MinPassword:
		return &cli.ToolError{Code: exitData, Message: fmt.Sprintf("Invalid password...passwords must be at least [%d] characters long", cli.MinPassword)}
	case len(password) > maxBcryptPassword && strings.HasPrefix(algorithm.String(), "bcrypt"):
		return &cli.ToolError{Code: exitData, Message: fmt.Sprintf("Invalid password...passwords must be at most [%d] bytes long for [%s]: choose a shorter one, "+
			"or another [xpack.security.authc.password_hashing.algorithm]", maxBcryptPassword, algorithm)}
	}
	return nil
}

func readPasswordError(err error) error {
	if err == nil {
		return nil
	}
	return &cli.ToolError{Code: exitIO, Message: fmt.Sprintf("The new password cannot be read from stdin or the file of --password-file: %v", err)}
}

func roleFile(dir string) string { return filepath.Join(dir, "roles.yml") }

// knownRoles returns whether a role is reserved or in the role file. This command does not
// know the roles that were created with the API.
func (t *users) knownRoles(dir string) (known func(role string) bool, err error) {
	path := roleFile(dir)
	roles, wrong, err := files.ReadRoles(path)
	if err != nil {
		return nil, &cli.ToolError{Code: exitIO, Message: err.Error()}
	}
	for _, e := range wrong {
		t.warn([]string{fmt.Sprintf("[%s] %v", path, e)})
	}
	return func(role string) bool {
		_, reserved := account.ReservedRole(role)
		_, ok := roles.Lookup(role)
		return reserved || ok
	}, nil
}

// warnUnknownRoles prints a warning about roles whose names may be wrong.
func (t *users) warnUnknownRoles(dir string, roles []string) error {
	known, err := t.knownRoles(dir)
	if err != nil {
		return err
	}
	var unknown []string
	for _, role := range roles {
		if !known(role) {
			unknown = append(unknown, role)
		}
	}
	if len(unknown) > 0 {
		t.warn([]string{fmt.Sprintf("The following roles [%s] are not in the [%s] file. The user gets them anyway; "+
			"make sure that the names are correct, unless the roles were created with the API", strings.Join(unknown, ","), roleFile(dir))})
	}
	return nil
}

// userFileError is an error of package files with the exit code of the Elasticsearch
// tool. It is nil for nil.
func userFileError(err error, dir, name string) error {
	var malformed *files.MalformedUsersError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, files.ErrUserExists):
		return &cli.ToolError{Code: exitCode, Message: fmt.Sprintf("User [%s] already exists", name)}
	case errors.Is(err, files.ErrUserNotFound):
		return &cli.ToolError{Code: exitNoUser, Message: fmt.Sprintf("User [%s] doesn't exist", cli.Visible(name))}
	case errors.Is(err, files.ErrNoUsersFile):
		return &cli.ToolError{Code: exitConfig, Message: fmt.Sprintf("Configuration file [%s] is missing", filepath.Join(dir, files.UsersFile))}
	case errors.Is(err, files.ErrUnwritable), errors.As(err, &malformed):
		return &cli.ToolError{Code: exitData, Message: err.Error()}
	}
	return &cli.ToolError{Code: exitIO, Message: err.Error()}
}
