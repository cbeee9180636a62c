// Package sockets adds to package net what a busy server needs: a limit on connections, cheaper reads and writes,
// and the detection of a machine that has vanished. It knows no protocol above TCP.
package sockets
