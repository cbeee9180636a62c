package server

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/apply"
	"jeton/internal/codes"
	"jeton/internal/system/localfile"
)

// elasticPassword returns the password with which this run administers the cluster. It keeps a random one in the
// cluster's directory, because the next run with the same --data needs it too.
func (c *devCluster) elasticPassword(p *cli.Program, given string) (string, error) {
	file := filepath.Join(c.plan[0].settings.PathData, "initial_password")
	switch {
	case given != "":
		return given, nil
	case c.bootstrapped:
		return c.password, p.WarnIfNotDurable(localfile.Write(file, []byte(c.password+"\n")))
	case cli.Exists(file):
		return p.ReadSecret(file)
	}
	return "", fmt.Errorf("the cluster in %s is from an earlier run, and its password is not stored: set ELASTIC_PASSWORD to the one that was shown then", c.plan[0].clusterDir())
}

// isPlainBeyondLoopback reports whether -E has both moved the nodes off loopback and turned off their TLS.
func (c *devCluster) isPlainBeyondLoopback() bool {
	return !c.plan[0].settings.HTTPTLS() && !jetonclient.IsLoopback(c.plan[0].settings.HTTPPublish())
}

// applyDevFiles applies the files to the cluster in the environment of p.
func applyDevFiles(ctx context.Context, p *cli.Program, files apply.Files) error {
	c, err := p.NewClient(cli.ClientFlags{})
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections() // a node that stops would wait for those that were never used
	switch err := files.Apply(ctx, p, c); {
	case cli.IsStatus(err, http.StatusUnauthorized):
		return fmt.Errorf("%w; set ELASTIC_PASSWORD to the password that the user elastic has in the cluster of --data", err)
	case cli.HasCode(err, codes.UnknownIssuer):
		return fmt.Errorf("%w\nA dev cluster starts empty: add the file that defines it with another -f", err)
	case err != nil:
		return err
	}
	return noteRemoteServices(ctx, p, c)
}

// noteRemoteServices prints one line if a local proxy or guard would send requests to another machine. A team's
// real files have production's addresses.
func noteRemoteServices(ctx context.Context, p *cli.Program, c *cli.Client) error {
	var remote []string
	err := cli.Each(ctx, c, c.API.Services, func(s jetonclient.Service) error {
		if isRemote(s.URL) || isRemote(s.Upstream) {
			remote = append(remote, s.Name)
		}
		return nil
	})
	if err != nil || remote == nil {
		return err
	}
	const maxNamed = 3
	names := strings.Join(remote[:min(len(remote), maxNamed)], ", ")
	if len(remote) > maxNamed {
		names += fmt.Sprintf(" and %d more", len(remote)-maxNamed)
	}
	p.Notef("note: the url or upstream of %s is on another machine; to keep requests here, use 'jeton proxy --to' and 'jeton guard --upstream'", names)
	return nil
}

func isRemote(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Host != "" && !jetonclient.IsLoopback(u.Hostname())
}
