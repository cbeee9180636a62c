// Package docs embeds the manual, so that jeton docs can print it on any machine. Go embeds only files below a
// package's directory, which is why this package is not internal.
package docs

import "embed"

// Markdown has the pages of the manual. Their names and contents change between releases.
//
//go:embed *.md */*.md
var Markdown embed.FS
