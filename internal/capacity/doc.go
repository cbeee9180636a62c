// Package capacity keeps a node within its disk space and its memory. It measures both, and says what no longer
// fits. It does not know what the state contains.
package capacity
