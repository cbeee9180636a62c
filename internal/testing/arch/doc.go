// Package arch tests that each package imports only the packages that it may, and that the
// documents agree with the code and with each other. It has no other code.
package arch
