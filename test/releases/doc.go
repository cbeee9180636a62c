// Package releases tests this build against the programs of earlier releases, which it
// builds from the repository's history. It also writes the golden data directories and
// backups in node/testdata/releases.
package releases
