// Package mishaps does to the data directories of real processes what operators, their tools and their disks do.
// It runs one table of faults with this build and with the latest release, and compares the outcomes.
package mishaps
