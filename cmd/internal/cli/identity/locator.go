package identity

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"jeton/client"
)

// A locator tells a running process where its directory's cluster is.
type locator struct {
	*Flag
	log       *slog.Logger
	firstUUID string // of the record when the process started

	last     client.Location // the last usable contents
	written  time.Time       // when the urlFile was written
	unusable bool            // the log has said so
}

// Locator implements cli.Directory.
func (f *Flag) Locator(log *slog.Logger) func() (client.Location, error) {
	return (&locator{Flag: f, log: log, firstUUID: readRecord(f.path).FirstUUID}).locate
}

// locate keeps the previous addresses if the urlFile is unusable. It fails if that file is absent, because
// `jeton enroll` removes it while it replaces the token.
func (l *locator) locate() (client.Location, error) {
	urls, err := l.readURLs()
	switch {
	case errors.Is(err, errNotEnrolled), err != nil && l.last.URL == "":
		return client.Location{}, err
	case err != nil && !l.unusable:
		l.log.Warn("cannot use the file with the nodes' addresses, so the previous addresses stay in use", "error", err)
	case err == nil && l.last.URL != "" && urls != l.last.URL && l.fixedURL == "":
		l.log.Info("loaded the nodes' changed addresses", "file", l.URLFile(), "url", urls)
	}
	l.last.URL, l.unusable = cmp.Or(urls, l.last.URL), err != nil

	// Only an enrollment, which also writes the urlFile, may replace the CA file by the system's CAs.
	if info, err := os.Stat(filepath.Join(l.path, urlFile)); err == nil && !info.ModTime().Equal(l.written) {
		l.written, l.last.CAFile = info.ModTime(), ""
	}
	if l.last.CAFile == "" {
		l.last.CAFile = l.caPath()
	}
	recorded := readRecord(l.path)
	l.last.ClusterUUID = strings.Trim(recorded.UUID+","+recorded.FirstUUID, ",") // a backup may be from before a recovery
	if cas, _ := readTrust(l.last.CAFile); len(cas.own) > 0 && len(cas.others) == 0 {
		l.last.ClusterUUID = "" // the cluster's own CA already identifies the cluster
	}
	if l.fixedURL == "" {
		return l.last, nil
	}
	if cmp.Or(recorded.FirstUUID, l.firstUUID) != l.firstUUID && len(without(splitURLs(l.fixedURL), splitURLs(l.last.URL))) > 0 {
		return client.Location{}, fmt.Errorf("%s was enrolled in a different cluster, so its token is not sent to the address of --url; restart this process without that flag, or with an address of that cluster", l.dir)
	}
	return client.Location{URL: l.fixedURL, CAFile: l.last.CAFile, ClusterUUID: l.last.ClusterUUID}, nil
}
