// Package disktest gives a test a real file system on a loop device, which can fill up or fail reads. It needs
// Linux and root, and skips the test without them.
package disktest
