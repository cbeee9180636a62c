// Package gray plays gray failures with real processes: a machine still answers, but has a slow disk, a bad link or
// no file descriptors. It checks what clients experience, and which machine `jeton status` blames. It also stops
// commits and snapshot transfers halfway.
package gray
