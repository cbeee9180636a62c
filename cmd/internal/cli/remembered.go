package cli

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"jeton/internal/system/localfile"
)

// rememberedFile says where the person has signed in last. It lies beside the sessions.
const rememberedFile = "latest.json"

// remembered is the content of rememberedFile.
type remembered struct {
	URL string `json:"url"` // as in --url
	// PrivateCA says that the sign-in had a CA file. If its copy is lost, commands must fail rather than
	// trust the system's CAs.
	PrivateCA bool `json:"private_ca"`

	nodes []*url.URL // parsed from URL
}

// SignedInFlags returns the flags with the address and CA that `jeton login` has remembered, and names that
// address on standard error. A CA from the flags or the environment takes precedence.
//
// It adds no address if the flags or the environment give an address, if the flags give a credential, if
// there is a session for the default address, or if no session is stored for the remembered one. It ignores
// credentials in the environment, so the caller must send nothing but the session to that address.
func (p *Program) SignedInFlags(f ClientFlags) ClientFlags {
	r, err := p.rememberedFor(f)
	if err != nil {
		p.Notef("warning: %v; sign in again with: jeton login --url URL", err)
	}
	if r.URL == "" {
		f.rememberedCA = p.sessionCA(f)
		return f
	}
	f.rememberedURL = r.URL
	if r.PrivateCA {
		f.rememberedCA = p.rememberedCAFile(r.nodes)
	}
	p.Notef("using %s, from jeton login", r.URL)
	return f
}

// sessionCA returns the CA file of the session for the addresses that the user gave, or "". A command with
// its own credential must not depend on who has signed in.
func (p *Program) sessionCA(f ClientFlags) string {
	nodes, err := p.nodes(f)
	if err != nil || f.givesCredential() {
		return ""
	}
	if s, _ := p.storedSession(&Client{Nodes: nodes}); s.Token == "" { // UseSession reports the error
		return ""
	}
	for _, session := range p.sessionFiles(nodes) { // an earlier release stored the CA only for the first address
		if file := caFileBeside(session); Exists(file) {
			return file
		}
	}
	return ""
}

// staleCAAdvice says how to replace the CA that a sign-in has chosen. It is "" if no sign-in applies.
func (p *Program) staleCAAdvice(f ClientFlags) string {
	advice := "get the current CA certificate from an administrator, and run: " + f.loginWithCA()
	switch {
	case f.rememberedURL != "":
		return advice
	case f.rememberedCA != "" && p.caFile(f) == f.rememberedCA:
		return advice + "\nto trust the system's CAs instead, delete " + f.rememberedCA + " and sign in again"
	}
	return ""
}

func (f ClientFlags) loginWithCA() string {
	return "jeton login " + ClientFlags{url: f.url, caCert: "FILE"}.Words()
}

// RememberedAddresses returns the addresses that SignedInFlags would fill in, and prints nothing.
func (p *Program) RememberedAddresses(f ClientFlags) []string {
	r, _ := p.rememberedFor(f) // SignedInFlags reports the error
	return addressesOf(r.nodes)
}

// IgnoreRemembered is for a command that acts on the node that it reaches, which the user must have chosen.
func (f *ClientFlags) IgnoreRemembered() { f.ignoreRemembered = true }

// rememberedFor returns the zero value unless the remembered address applies to a command with these flags.
func (p *Program) rememberedFor(f ClientFlags) (remembered, error) {
	if f.ignoreRemembered || p.givesAddress(f) || f.givesCredential() || p.hasSomeSession(defaultNodes()) {
		return remembered{}, nil
	}
	r, err := p.readRemembered()
	if err != nil || !p.hasSomeSession(r.nodes) { // the logout of an earlier release removes only the session
		return remembered{}, err
	}
	return r, nil
}

// givesAddress also counts an empty variable. A script whose variable is unset must not reach the
// cluster of the person who runs it.
func (p *Program) givesAddress(f ClientFlags) bool {
	return f.url != "" || f.rememberedURL != "" || p.isSet("JETON_URL")
}

func defaultNodes() []*url.URL {
	u, _ := parseURL(defaultURL) // a valid constant
	return []*url.URL{u}
}

func addressesOf(nodes []*url.URL) (addresses []string) {
	for _, node := range nodes {
		addresses = append(addresses, node.String())
	}
	return addresses
}

// readRemembered returns the zero value if nothing is remembered.
func (p *Program) readRemembered() (r remembered, err error) {
	dir, err := p.SessionDir()
	if err != nil {
		return remembered{}, nil // nobody can have signed in
	}
	path := filepath.Join(dir, rememberedFile)
	data, err := localfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return remembered{}, nil
	} else if err != nil {
		return remembered{}, fmt.Errorf("cannot read the address of your sign-in: %w", err)
	}
	if text, err := localfile.Decode(data); err == nil && json.Unmarshal([]byte(text), &r) == nil && r.URL != "" {
		if r.nodes, err = p.nodes(ClientFlags{url: r.URL}); err == nil {
			return r, nil
		}
	}
	return remembered{}, fmt.Errorf("%s is damaged, so the address of your sign-in is unknown", path)
}

// rememberedCAFile is named after the first address. A running proxy follows that file, and must not come to
// trust another cluster's CA when the person signs in there.
func (p *Program) rememberedCAFile(nodes []*url.URL) string {
	return caFileBeside(p.sessionFiles(nodes)[0])
}

func caFileBeside(sessionFile string) string {
	return strings.TrimSuffix(sessionFile, ".json") + ".pem"
}

// remember makes the client's addresses and CA those of later commands. It copies the CA, whose file may be a
// pipe or a download that is soon deleted.
func (p *Program) remember(c *Client) error {
	local := p.sessionFiles(defaultNodes())[0]
	if slices.Contains(p.sessionFiles(c.Nodes), local) { // trying `jeton dev` must not replace the company's cluster
		return nil
	}
	r := remembered{URL: strings.Join(addressesOf(c.Nodes), ","), PrivateCA: c.cas != nil}
	for _, session := range p.sessionFiles(c.Nodes) {
		if err := p.WarnIfNotDurable(storeCA(caFileBeside(session), c.cas)); err != nil {
			return err
		}
	}
	data, _ := json.Marshal(r) // a string and a bool
	if err := p.WarnIfNotDurable(localfile.Write(filepath.Join(filepath.Dir(local), rememberedFile), append(data, '\n'))); err != nil {
		return err
	}
	if Exists(local) {
		p.Notef("warning: commands without an address still use your sign-in to %s; end it with 'jeton logout', or delete %s if that cluster is gone", defaultURL, local)
	}
	return nil
}

// storeCA replaces the CA of an earlier sign-in. nil stands for the system's CAs.
func storeCA(path string, cas []byte) error {
	switch {
	case cas != nil:
		return localfile.Write(path, certificatesIn(cas))
	case Exists(path):
		return os.Remove(path)
	}
	return nil
}

// certificatesIn leaves out a private key that shares the file.
func certificatesIn(file []byte) (certificates []byte) {
	for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}
	return certificates
}

// rememberedFiles returns the files that become useless when these session files are removed.
func (p *Program) rememberedFiles(sessionFiles []string) (paths []string) {
	r, _ := p.readRemembered() // the next sign-in replaces a damaged file
	for _, file := range sessionFiles {
		if slices.Contains(p.sessionFiles(r.nodes), file) {
			paths = append(paths, filepath.Join(filepath.Dir(file), rememberedFile), p.rememberedCAFile(r.nodes))
		}
		paths = append(paths, caFileBeside(file))
	}
	return paths
}
