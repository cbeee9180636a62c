package filetools

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"jeton/auth/files"
	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/internal/text/shell"
	"jeton/model/token"
	"jeton/node"
	"jeton/node/settings"
)

// helperPrefix starts the name of every helper.
const helperPrefix = "reset_password_"

// resetHelper is a superuser in the node's own files while reset-password runs.
type resetHelper struct {
	dir      string // the config directory, or the data directory
	inData   bool
	name     string
	password token.Secret
}

// addHelper adds a helper to the users file in the config directory, which nodes of every
// release read. If that fails, as in a read-only directory, it uses the data directory.
func addHelper(p *cli.Program, c cli.ConfigFlags) (h *resetHelper, warnings []string, err error) {
	dir := p.ConfigDir(c)
	s, _, err := settings.Read(dir, c.Settings, p.Environ)
	if err != nil {
		return nil, nil, err
	}
	algorithm, err := token.ParseAlgorithm(s.PasswordHashing)
	if err != nil {
		return nil, nil, err
	}
	h = &resetHelper{dir: dir, name: helperPrefix + strings.ToLower(token.NewName()), password: token.NewSecret()}
	hash, err := algorithm.Hash(h.password)
	if err != nil {
		return nil, nil, err
	}
	warnings, inConfig := h.addToConfig(p, hash)
	if inConfig == nil {
		return h, warnings, nil
	}
	h.dir, h.inData = s.PathData, true
	if warnings, err = h.addToData(hash); p.WarnIfNotDurable(err) != nil {
		return nil, nil, fmt.Errorf("nothing was changed: this command must write to the node's config directory or to its data directory, so run it as the node's user or as root; the config directory: %w; the data directory: %w", inConfig, err)
	}
	return h, warnings, nil
}

func (h *resetHelper) addToConfig(p *cli.Program, hash token.Hash) (warnings []string, err error) {
	if err := localfile.ActAsOwner(h.dir); err != nil {
		return nil, err
	}
	warnings, err = files.AddUser(h.dir, h.name, hash, []string{"superuser"})
	if err = p.WarnIfNotDurable(err); err != nil {
		_, _ = files.DeleteUser(h.dir, h.name) // it may have been added in part
	}
	return warnings, err
}

func (h *resetHelper) addToData(hash token.Hash) (warnings []string, err error) {
	if !node.BelongsToCluster(h.dir) {
		return nil, fmt.Errorf("%s cannot be read, or is not the path.data of a cluster's member: name it with -E path.data=DIRECTORY", h.dir)
	}
	if err := localfile.ActAsOwner(h.dir); err != nil {
		return nil, err
	}
	return files.AddRecoveryUser(h.dir, h.name, hash)
}

func (h *resetHelper) remove(p *cli.Program) error {
	if h.inData {
		if _, err := files.DeleteRecoveryUser(h.dir, h.name); p.WarnIfNotDurable(err) != nil {
			return fmt.Errorf("the temporary user of this command is still in %s; delete that file: %w", filepath.Join(h.dir, files.RecoveryFile), err)
		}
		return nil
	}
	if _, err := files.DeleteUser(h.dir, h.name); errors.Is(err, localfile.ErrIncomplete) {
		return fmt.Errorf("cannot delete all lines of the temporary user %s: %w", h.name, err)
	} else if p.WarnIfNotDurable(err) != nil {
		return fmt.Errorf("the temporary user of this command is still in %s; delete it with `%s`: %w", h.dir, shell.CommandWithFlags("jeton users userdel", "--config "+shell.Quote(h.dir), h.name), err)
	}
	return nil
}

// setPassword waits until the node has loaded the helper, then changes the password.
func (h *resetHelper) setPassword(ctx context.Context, c *cli.Client, o resetOptions, password token.Secret) error {
	c.Authorization = "Basic " + base64.StdEncoding.EncodeToString([]byte(h.name+":"+h.password.Reveal()))
	if err := h.waitAccepted(ctx, c, o.timeout); err != nil {
		return err
	}
	err := c.Explained(c.API.SetPassword(ctx, o.user, jetonclient.Secret(password.Reveal())))
	switch status := cli.Status(err); {
	case err == nil:
		return nil
	case status != 0 && (status < 500 || status == http.StatusServiceUnavailable):
		return fmt.Errorf("the password of [%s] was not changed: %w", cli.Visible(o.user), err)
	}
	return fmt.Errorf("the password of [%s] may have been changed or not; run this command again: %w", cli.Visible(o.user), err)
}

const urlVariableAdvice = "that address comes from JETON_URL, which overrides the address in the config directory: " +
	"unset JETON_URL, or give --url and --config of the same node"

// waitAccepted waits until the node accepts the helper.
func (h *resetHelper) waitAccepted(ctx context.Context, as *cli.Client, timeout time.Duration) error {
	deadline := time.Now().Add(timeout)
	for {
		err := as.Explained(as.API.Authenticate(ctx))
		late := time.Now().After(deadline)
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return errors.New("interrupted; nothing was changed")
		case cli.Status(err) == 0 && as.URLFromEnv:
			return fmt.Errorf("%w\n%s", err, urlVariableAdvice)
		case cli.Status(err) == 0:
			return err
		case late && cli.Status(err) != http.StatusUnauthorized:
			return fmt.Errorf("the node at %s cannot change a password now: %w", as.Base(), err)
		case late && as.URLFromEnv:
			return fmt.Errorf("the node at %s does not accept the temporary user that this command added in %s; %s", as.Base(), h.dir, urlVariableAdvice)
		case late && h.inData:
			return fmt.Errorf("the node at %s does not accept the temporary user that this command added to %s: is that its path.data, and does the node run this release? %w", as.Base(), h.dir, err)
		case late:
			return fmt.Errorf("the node at %s does not accept the temporary user that this command added to the users file in %s: is --config the directory of that node? %w", as.Base(), h.dir, err)
		}
		cli.Pause(ctx, 100*time.Millisecond)
	}
}
