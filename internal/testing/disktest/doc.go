// Package disktest gives a test a real file system on a loop device, which can fill up, or fail reads or writeback.
// That needs Linux and root, and skips the test without them. A Listener delays or fails single file operations.
package disktest
