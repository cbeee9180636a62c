package filetools

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"jeton/auth/files"
	"jeton/cmd/internal/cli"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/node/settings"
)

// ServiceTokensTool is the name of Elasticsearch's tool. When the program is called by it,
// the program is only this command.
const ServiceTokensTool = "elasticsearch-service-tokens"

type serviceTokens struct{ localTool }

// builtInAccount explains ACCOUNT in the help, because no other account can have file tokens.
var builtInAccount = map[string]string{"ACCOUNT": "a built-in service account, such as elastic/fleet-server"}

func ServiceTokensCommand(p *cli.Program, name string) *cobra.Command {
	t := &serviceTokens{localTool{Program: p}}
	return t.complete(&cobra.Command{
		Use:   name,
		Short: "Manage the service tokens in a node's own file",
		Long: `Manage the service tokens in the file service_tokens of a node's config directory.

Only the node with this file accepts them. It reloads the file within seconds. For
tokens that every node accepts, use 'jeton token'. To compare the nodes, use
'jeton token inspect ACCOUNT --all-nodes'.`,
	}, t.createCommand(), t.listCommand(), t.deleteCommand())
}

// prepare finds the token file and the node's settings.
func (t *serviceTokens) prepare(cmd *cobra.Command) (file string, s settings.Settings, err error) {
	dir, s, err := t.localTool.prepare(cmd, exitIO)
	if err != nil {
		return "", s, err
	}
	file = filepath.Join(dir, "service_tokens")
	if t.verbose {
		fmt.Fprintf(t.Stderr, "The service tokens are in [%s]\n", file)
	}
	return file, s, nil
}

func (t *serviceTokens) createCommand() *cobra.Command {
	return &cobra.Command{
		Use:         "create ACCOUNT NAME",
		Short:       "Create a token in this node's service_tokens file and print its secret",
		Args:        cobra.ArbitraryArgs,
		RunE:        t.create,
		Annotations: builtInAccount,
	}
}

func (t *serviceTokens) create(cmd *cobra.Command, args []string) error {
	a, name, err := parseAccountAndName(cmd, args)
	if err != nil {
		return err
	}
	file, s, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	algorithm, err := token.ParseAlgorithm(s.ServiceTokenHashing)
	if err != nil {
		return &cli.ToolError{Code: exitConfig, Message: err.Error()}
	}
	bearer := token.Bearer{Namespace: a.Namespace, Service: a.Service, Name: name, Secret: token.NewSecret()}
	hash, err := algorithm.Hash(bearer.Secret)
	if err != nil {
		return &cli.ToolError{Code: exitCode, Message: err.Error()}
	}
	warnings, err := files.CreateToken(file, a.Principal(), name, hash)
	t.warn(warnings)
	if err := t.WarnIfNotDurable(err); err != nil {
		return fileError(err, bearer.QualifiedName())
	}
	if _, err = fmt.Fprintf(t.Stdout, "SERVICE_TOKEN %s = %s\n", bearer.QualifiedName(), bearer.Encode()); err != nil {
		// Nobody has the value, and the name would be taken when the command is repeated.
		outcome := "was deleted again"
		if _, err := files.DeleteToken(file, a.Principal(), name); t.WarnIfNotDurable(err) != nil {
			outcome = "is still in the file"
		}
		return &cli.ToolError{Code: exitIO, Message: fmt.Sprintf("Service token [%s] could not be printed, and %s: %v", bearer.QualifiedName(), outcome, err)}
	}
	return nil
}

func (t *serviceTokens) listCommand() *cobra.Command {
	return &cobra.Command{
		Use:         "list [ACCOUNT]",
		Short:       "List the tokens in the file",
		Args:        cobra.ArbitraryArgs,
		RunE:        t.list,
		Annotations: builtInAccount,
	}
}

func (t *serviceTokens) list(cmd *cobra.Command, args []string) error {
	if len(args) > 1 {
		return toolUsageError(cmd, fmt.Sprintf("Expected at most one argument, service-account-principal, found extra: [%s]", cli.WithExtra(args, 1, ",")))
	}
	prefix := ""
	if len(args) == 1 {
		a, err := parsePrincipal(args[0])
		if err != nil {
			return err
		}
		prefix = a.Principal() + "/"
	}
	file, _, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	tokens, wrong, err := files.ReadTokens(file)
	if err != nil {
		return fileError(err, "")
	}
	for _, e := range wrong {
		t.warn([]string{fmt.Sprintf("[%s] %v", file, e)})
	}
	for _, name := range tokens.All() {
		if !strings.HasPrefix(name, prefix) {
			continue
		}
		if _, err := fmt.Fprintln(t.Stdout, cli.Visible(name)); err != nil {
			return &cli.ToolError{Code: exitIO, Message: err.Error()}
		}
	}
	return nil
}

func (t *serviceTokens) deleteCommand() *cobra.Command {
	return &cobra.Command{
		Use:         "delete ACCOUNT NAME",
		Short:       "Delete a token from the file",
		SuggestFor:  []string{"remove", "revoke"},
		Annotations: builtInAccount,
		Args:        cobra.ArbitraryArgs,
		RunE:        t.delete,
	}
}

func (t *serviceTokens) delete(cmd *cobra.Command, args []string) error {
	a, name, err := parseAccountAndName(cmd, args)
	if err != nil {
		return err
	}
	file, _, err := t.prepare(cmd)
	if err != nil {
		return err
	}
	warnings, err := files.DeleteToken(file, a.Principal(), name)
	t.warn(warnings)
	if err := t.WarnIfNotDurable(err); err != nil {
		return fileError(err, a.Principal()+"/"+name)
	}
	return nil
}

// parseAccountAndName parses the arguments of create and delete.
func parseAccountAndName(cmd *cobra.Command, args []string) (*account.Account, string, error) {
	switch args = cli.SplitName(args); {
	case len(args) == 0:
		return nil, "", toolUsageError(cmd, "Missing service-account-principal and token-name arguments")
	case len(args) == 1:
		return nil, "", toolUsageError(cmd, "Missing token-name argument")
	case len(args) > 2:
		return nil, "", toolUsageError(cmd, fmt.Sprintf("Expected two arguments, service-account-principal and token-name, found extra: [%s]", cli.WithExtra(args, 2, ",")))
	}
	a, err := parsePrincipal(args[0])
	if err != nil {
		return nil, "", err
	}
	if !token.ValidName(args[1]) {
		return nil, "", &cli.ToolError{Code: exitCode, Message: fmt.Sprintf("invalid service token name [%s]. %s", args[1], token.NameRule)}
	}
	return a, args[1], nil
}

// parsePrincipal finds the account NAMESPACE/SERVICE.
func parsePrincipal(principal string) (*account.Account, error) {
	namespace, service, _ := strings.Cut(principal, "/")
	if a, ok := account.Lookup(namespace, service); ok {
		return a, nil
	}
	var known []string
	for _, a := range account.All() {
		known = append(known, a.Principal())
	}
	return nil, &cli.ToolError{Code: exitNoUser, Message: fmt.Sprintf("Unknown service account principal: [%s]. Must be one of [%s]", principal, strings.Join(known, ","))}
}

// fileError is an error of package files with the exit code of the Elasticsearch tool.
func fileError(err error, qualifiedName string) error {
	var malformed *files.MalformedTokensError
	switch {
	case errors.Is(err, files.ErrTokenExists):
		return &cli.ToolError{Code: exitCode, Message: fmt.Sprintf("Service token [%s] already exists", qualifiedName)}
	case errors.Is(err, files.ErrTokenNotFound):
		return &cli.ToolError{Code: exitCode, Message: fmt.Sprintf("Service token [%s] does not exist", qualifiedName)}
	case errors.As(err, &malformed):
		return &cli.ToolError{Code: exitData, Message: err.Error()}
	}
	return &cli.ToolError{Code: exitIO, Message: err.Error()}
}
