// Package backup has the command backup.
package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/httpapi/response"
	"jeton/internal/system/localfile"
	"jeton/ops/backup"
)

func BackupCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{Use: "backup", Short: "Save and restore the cluster's users, roles and tokens"},
		backupSaveCommand(p, &f),
		backupRestoreCommand(p, &f),
		backupInspectCommand(p),
		backupDecryptCommand(p),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

// backupInfo is the output of backup inspect -o json.
type backupInfo struct {
	File        string         `json:"file"`
	ClusterName string         `json:"cluster_name"`
	ClusterUUID string         `json:"cluster_uuid"`
	Former      []string       `json:"former_cluster_uuids"`
	Index       uint64         `json:"index"`
	Made        string         `json:"made"` // RFC 3339, UTC
	Version     string         `json:"version"`
	Encrypted   bool           `json:"encrypted"`
	CAKey       bool           `json:"ca_key"` // whether the backup has it, encrypted
	Settings    backupSettings `json:"settings"`
	Counts      backupCounts   `json:"counts"`
	// OtherSettings has the values that were set, and for which Settings has no field.
	OtherSettings map[string]string `json:"other_settings,omitempty"`

	namedCounts iter.Seq2[string, int] // for the table
}

// backupCounts has the services and role mappings beside the counts in the header, where they are among Records.
type backupCounts struct {
	response.Counts
	Services     int `json:"services,omitempty"`
	RoleMappings int `json:"role_mappings,omitempty"`
}

// backupSettings are cluster settings; "" or 0 is the default.
type backupSettings struct {
	Consistency string `json:"auth.consistency"`
	Lease       int64  `json:"auth.lease_in_millis"`
	MaxAge      int64  `json:"auth.available.max_age_in_millis"`

	Issuer      string   `json:"oauth.issuer,omitempty"`
	Audiences   []string `json:"oauth.audiences,omitempty"`
	MaxLifetime int64    `json:"service_token.max_lifetime_in_millis,omitempty"`
}

func newBackupInfo(file string, r *backup.Reader) backupInfo {
	meta, settings, tokens := r.Meta(), r.Settings(), r.TokenSettings()
	return backupInfo{
		File: file, ClusterName: meta.ClusterName, ClusterUUID: meta.ClusterUUID, Former: append([]string{}, meta.Lineage...),
		Index: meta.Index, Made: meta.MadeAt().Format(time.RFC3339), Version: meta.Version, CAKey: r.CA().Key != nil,
		Settings: backupSettings{settings.Consistency, settings.Lease, settings.MaxAge, tokens.Issuer, tokens.Audiences, tokens.MaxLifetime},
		Counts:   backupCounts{response.Counts(meta.Counts), r.Services(), r.Records(jetonclient.RoleMappingKind.Name)}, namedCounts: meta.Counts.Named,
		OtherSettings: r.OtherSettings(),
	}
}

func backupSaveCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var flag passphraseFlag
	var force bool
	cmd := &cobra.Command{
		Use:   "save FILE|-",
		Short: "Save a backup of the cluster's state to a file, or to stdout",
		Long: `Save a backup of the cluster's state: users, people, roles, role mappings, service accounts,
tokens, issuers, trusts, services and settings. Any node can make it, and asks the leader for
the latest state first.

With --passphrase-file, the whole file is encrypted with age, and includes the key of the
cluster's CA. If you lose the passphrase, you lose the backup.

The file contains hashes of passwords and tokens, so it gets mode 0600. On Windows, it
inherits its directory's ACL instead: see 'jeton docs windows'. An incomplete or damaged
backup is not kept.`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().StringVar(&flag.passphraseFile, "passphrase-file", "", PassphraseUsage)
	cmd.Flags().BoolVar(&force, "force", false, "replace the file if it exists")
	output := cli.OutputFlag(cmd.Flags())
	cmd.PreRunE = func(_ *cobra.Command, args []string) error {
		if args[0] == "-" && output.Value == "json" {
			return cli.UsageErrorf("the backup and -o json cannot both go to stdout: name a file, or leave out -o")
		}
		if args[0] == "-" && flag.passphraseFile != "" && cli.IsTerminal(p.Stdout) {
			return cli.UsageErrorf("stdout is a terminal, which would corrupt an encrypted backup: name a file, or redirect stdout; in a container, run the command without a TTY")
		}
		return cmp.Or(flag.checkStdin(p, f), flag.checkOutput(args[0]))
	}
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		passphrase, err := flag.readNew(p)
		if err != nil {
			return err
		}
		if args[0] != "-" {
			var stop func()
			ctx, stop = cli.UntilSignal(ctx) // an interrupted save must remove its file, which has hashes already
			defer stop()
		}
		download := func(to io.Writer) error {
			written, err := c.API.SaveBackup(cli.Streaming(ctx), to, jetonclient.Secret(passphrase))
			if written == 0 {
				err = explainTimeout(ctx, c, err)
			}
			return c.ExplainedStream(err, written > 0)
		}
		if args[0] == "-" {
			return saveToStdout(p, passphrase, download)
		}
		return saveToFile(p, output, args[0], force, passphrase, download)
	})
	return cmd
}

// explainTimeout replaces a timeout by the reason why the node is not ready, if the node gives one. A node waits longer
// for a leader than the command waits for the backup, so it looks frozen.
func explainTimeout(ctx context.Context, c *cli.Client, err error) error {
	if network, ok := errors.AsType[net.Error](err); !ok || !network.Timeout() {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if why := c.API.Ready(ctx); cli.IsStatus(why, http.StatusServiceUnavailable) {
		return why
	}
	return err
}

// savedBackup is the output of backup save -o json. The fields that backupInfo has too mean the same there.
type savedBackup struct {
	File        string `json:"file"`
	Bytes       int64  `json:"bytes"`
	Records     int    `json:"records"`
	ClusterName string `json:"cluster_name"`
	ClusterUUID string `json:"cluster_uuid"`
	Index       uint64 `json:"index"`
	Made        string `json:"made"`
	CAKey       bool   `json:"ca_key"`
}

func saveToFile(p *cli.Program, output *cli.Choice, path string, force bool, passphrase string, download func(io.Writer) error) error {
	meta, size, err := backup.WriteFile(path, force, passphrase, download)
	if err := explainWrite(p, err); err != nil {
		return err
	}
	fmt.Fprintf(p.Stderr, "saved %s: %d bytes, %d records, log index %d of cluster %s\n", cli.Visible(path), size, meta.Counts.All(), meta.Index, cli.Visible(meta.ClusterName))
	warnIfTooLarge(p, size)
	saved := savedBackup{path, size, meta.Counts.All(), meta.ClusterName, meta.ClusterUUID, meta.Index, meta.MadeAt().Format(time.RFC3339), passphrase != ""}
	return p.Print(output, saved, func(io.Writer) error { return nil })
}

// explainWrite turns an error of backup.WriteFile into that of a command.
func explainWrite(p *cli.Program, err error) error {
	if errors.Is(err, backup.ErrFileExists) {
		return cli.Conflict.Errorf("%w; nothing was written: use another name, or --force", err)
	}
	if errors.Is(err, localfile.ErrIncomplete) {
		return cli.Uncertain.Errorf("%w with 'jeton backup inspect', or save again", err)
	}
	if err := p.WarnIfNotDurable(err); err != nil {
		return fmt.Errorf("no backup was saved: %w", err)
	}
	return nil
}

// warnIfTooLarge reports a backup that cannot be restored. The backup is kept, because it may
// be the only copy of its records.
func warnIfTooLarge(p *cli.Program, size int64) {
	if err := backup.CheckSize(size); err != nil {
		p.Warn([]string{"this backup cannot be restored: " + err.Error() + "; delete records that are not needed, and save again"})
		p.MarkPartial()
	}
}

// saveToStdout checks the backup while it prints it. The exit code has the result.
func saveToStdout(p *cli.Program, passphrase string, download func(io.Writer) error) error {
	checked, feed := io.Pipe()
	result := make(chan error, 1)
	var size int64
	go func() {
		var err error
		_, size, err = backup.Verify(checked)
		_, _ = io.Copy(io.Discard, checked) // after an error, so that the download does not block
		result <- err
	}()
	err := backup.Encrypt(p.Stdout, passphrase, func(w io.Writer) error { return download(io.MultiWriter(w, feed)) })
	_ = feed.Close()
	// A failed download is the cause of whatever the check finds.
	if err = cmp.Or(err, <-result); err != nil {
		return fmt.Errorf("no backup was saved: %w", err)
	}
	warnIfTooLarge(p, size)
	return nil
}

func backupInspectCommand(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "inspect FILE|-",
		Short: "Check a backup and show what it contains, without a node",
		Args:  cobra.ExactArgs(1),
	}
	var flag passphraseFlag
	cmd.Flags().StringVar(&flag.passphraseFile, "passphrase-file", "", PassphraseUsage)
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		f, err := openInput(p, args[0], &flag)
		if err != nil {
			return err
		}
		defer f.Close()
		if !f.encrypted && flag.passphraseFile != "" {
			if err := checkKeyPassphrase(p, flag.passphraseFile, f.Reader); err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
		}
		r, err := backup.Check(f)
		if err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
		info := newBackupInfo(args[0], r)
		info.Encrypted = f.encrypted
		return p.Print(output, info, info.table().Write)
	}
	return cmd
}

func (i backupInfo) table() cli.Table {
	t := cli.Table{Header: []string{"BACKUP", i.File}}
	add := func(name, value string) { t.Rows = append(t.Rows, []string{name, value}) }
	add("cluster", i.ClusterName)
	add("cluster uuid", i.ClusterUUID)
	add("previous clusters", strings.Join(i.Former, " "))
	add("log index", strconv.FormatUint(i.Index, 10))
	add("made", i.Made)
	add("by jeton", i.Version)
	add("encrypted", map[bool]string{true: "yes", false: "no"}[i.Encrypted])
	add("CA key", map[bool]string{true: "encrypted", false: "not included"}[i.CAKey])
	add("auth.consistency", i.Settings.Consistency)
	add("oauth.issuer", i.Settings.Issuer)
	for _, name := range slices.Sorted(maps.Keys(i.OtherSettings)) {
		add(name, i.OtherSettings[name])
	}
	for name, count := range i.namedCounts {
		add(name, strconv.Itoa(count))
	}
	add("services", strconv.Itoa(i.Counts.Services))
	add("role mappings", strconv.Itoa(i.Counts.RoleMappings))
	return t
}

// openBackup opens the file, or stdin for "-". It refuses a file above the size limit unread.
func openBackup(p *cli.Program, path string) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(p.Stdin), checkFileSize(path, p.Stdin)
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the backup %s does not exist: 'jeton backup save FILE' makes one, - is stdin", path)
	}
	if err != nil {
		return nil, err
	}
	if err := checkFileSize(path, f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// checkFileSize fails if from is a regular file that is too large to restore.
func checkFileSize(path string, from io.Reader) error {
	info, regular := regularFile(from)
	if !regular {
		return nil
	}
	if err := backup.CheckSize(info.Size()); err != nil {
		return fmt.Errorf("%s has %d bytes: %w; nothing was changed", path, info.Size(), err)
	}
	return nil
}

// regularFile reports whether from is a file on a disk, unlike a pipe or a terminal.
func regularFile(from io.Reader) (fs.FileInfo, bool) {
	f, ok := from.(*os.File)
	if !ok {
		return nil, false
	}
	info, err := f.Stat()
	return info, err == nil && info.Mode().IsRegular()
}
