// This file checks a backup without extracting it.

package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
)

// Verify returns an error unless a backup has the files and the checksums of its list.
func Verify(from io.Reader) error {
	t := unpack(from)
	l, err := readList(t)
	if err != nil {
		return err
	}
	for _, f := range l.Files {
		hash := sha256.New()
		h, err := t.Next()
		if err == nil {
			_, err = io.Copy(hash, t)
		}
		if err != nil || h.Name != f.Name || hex.EncodeToString(hash.Sum(nil)) != f.Sum {
			return damaged("file %q is not as its list says", f.Name)
		}
	}
	return nil
}
