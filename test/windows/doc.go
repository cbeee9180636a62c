// Package windows runs the Windows build of the program under Wine: `make windows`.
//
// Wine enforces the sharing modes of open files, as Windows does. It is no evidence for NTFS permissions,
// and no test runs PowerShell.
package windows
