// Package identity has the command enroll, and the flag --identity that uses the directory which it writes.
//
// The directory has three plain files, so that any other program can use them too: the nodes' addresses, the CA and
// the token. Package renewal keeps the token current, and this package the addresses and the CA.
package identity

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"jeton/client/dnscache"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// The files of a directory. The packaged units recognize one by its urlFile.
const (
	urlFile    = "url"    // as JETON_URL
	caFile     = "ca.crt" // absent if the system's CAs verify the nodes, or if they have no TLS
	tokenFile  = "token"
	recordFile = "cluster.json" // absent if an earlier release has enrolled the directory
)

// Flag is --identity. Without it, the methods do nothing.
type Flag struct {
	dir      string // as it was given
	path     string // by which this process reaches it
	fixedURL string // the value of --url
	fixedCA  bool   // --cacert was given
}

// Register adds the flag to a command.
func (f *Flag) Register(flags *pflag.FlagSet) {
	flags.StringVar(&f.dir, "identity", "", "`directory` that 'jeton enroll' has written, in place of the address, CA and token")
}

// ActAsOwner comes before Apply, in a command that root's timer runs on the directories of all users. Otherwise a
// user could have any other's token sent to their own address.
func (f *Flag) ActAsOwner(p *cli.Program) (err error) {
	if exists(f.dir) {
		f.path, err = enter(p, f.dir)
	}
	return err
}

// Apply makes the directory stand for the addresses, the CA and the token, except for a --url or --cacert that was given.
func (f *Flag) Apply(flags *pflag.FlagSet, nodes *cli.ClientFlags) error {
	if !flags.Changed("identity") {
		return nil
	}
	for _, name := range []string{"token", "token-file", "file", "jwt-file", "as-me"} {
		if flags.Changed(name) {
			return cli.UsageErrorf("--identity and --%s exclude each other", name)
		}
	}
	f.path = cmp.Or(f.path, f.dir)
	if _, err := f.readURLs(); err != nil {
		return err
	}
	f.fixedURL, f.fixedCA = flags.Lookup("url").Value.String(), flags.Changed("cacert")
	nodes.Enrolled = f
	return flags.Set("token-file", filepath.Join(f.path, tokenFile))
}

// Client is Apply for a command that was given the flag, and only sends a request with the directory's token.
func (f *Flag) Client(p *cli.Program, flags *pflag.FlagSet, nodes *cli.ClientFlags) (*cli.Client, error) {
	if err := f.ActAsOwner(p); err != nil { // the DNS file must stay readable for the owner
		return nil, err
	}
	if err := f.Apply(flags, nodes); err != nil {
		return nil, err
	}
	credential, err := p.FollowToken("--identity", filepath.Join(f.path, tokenFile))
	if err != nil {
		return nil, err
	}
	return p.ServerClient(*nodes, credential, slog.New(slog.DiscardHandler))
}

// DNSFile returns the file that keeps the nodes' last known IP addresses.
func (f *Flag) DNSFile() string { return filepath.Join(f.path, dnscache.FileName) }

// caPath returns the directory's CA file, or "" if there is none or --cacert takes its place.
func (f *Flag) caPath() string {
	if path := filepath.Join(f.path, caFile); f.dir != "" && !f.fixedCA && exists(path) {
		return path
	}
	return ""
}

// Repair says how to replace a token that the cluster refuses, or is "" without the flag.
func (f *Flag) Repair() string {
	if f.dir == "" {
		return ""
	}
	name := "ACCOUNT/NAME"
	if b, err := readToken(f.path); err == nil {
		name = b.QualifiedName()
	}
	return fmt.Sprintf("unless its account is disabled, get a string from 'jeton token rotate %s --enroll', or from 'jeton token create --enroll' if the token is gone, and give it to 'jeton enroll %s'",
		cli.Visible(name), f.dir)
}

func readToken(dir string) (token.Bearer, error) {
	data, err := localfile.Read(filepath.Join(dir, tokenFile))
	if err != nil {
		return token.Bearer{}, err
	}
	text, err := localfile.Token(data)
	if err != nil {
		return token.Bearer{}, fmt.Errorf("the file token does not contain a service token: %w", err)
	}
	b, ok := token.ParseBearer(text)
	if !ok {
		return b, errors.New("the file token does not contain a service token")
	}
	return b, nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
