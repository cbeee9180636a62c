//go:build !race && !realtime

package testkit

// RealTime says that Virtual uses the real clock and real sockets.
const RealTime = false
