// This file embeds the source of the application, so that sfc bench can compile it without this repository.

package plan

import (
	"embed"
	"io/fs"
)

//go:embed ledger/ledger.go ledger/document.go ledger/book.go ledger/work.go
var files embed.FS

// Source returns a file system with the application's package in the folder ledger.
func Source() fs.FS { return files }
