// Package localfile reads, replaces, locks and follows small files that people,
// orchestrators and programs edit while others read them. A reader, or a node after a power
// cut, finds either the previous or the new content. Access rights are kept.
//
// On Windows, a protected ACL takes the place of the modes 0600 and 0700.
//
// It is also the one place that knows how people save text: encodings, line ends and
// comments. Decode reads a document, Lines a file with an entry on each line, and Secret,
// Token and PEM what their names say.
//
// A write that is killed halfway leaves a file `.NAME.*.tmp`, readable by its writer only,
// that may be deleted.
package localfile
