// Package guards runs real clients of gRPC, WebSockets and MCP against a real node and guards: both the
// middleware client.Guard and the program's jeton guard.
package guards
