// Package releases tests this build with the programs of the latest release, and with the data of earlier
// releases. It builds those releases from the repository's history. It also writes the golden data directories
// and backups in node/testdata/releases.
package releases

// Latest is the commit of the latest release, whose programs must work with those of this build.
const Latest = "a6f9f061"
