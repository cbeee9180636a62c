// Package install installs Jeton in each documented way, from a clone of the working copy, and
// protects a service with the installed program and nginx.
//
// It also runs guards and proxies under a systemd that it boots.
//
// Each story has its own processes, network and copies of /etc, /usr and /var, so it uses the
// real paths and ports and changes nothing on this machine. That needs Linux and root.
package install
