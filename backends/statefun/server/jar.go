// This file builds the jar file that a server submits to Flink.

package server

import (
	"archive/zip"
	"bytes"
	"embed"
	"errors"
	"io/fs"
)

// classes are compiled from the Java files in the folder job, so that programs need no Java
// compiler. After a change, run this command in that folder, with the libraries that
// `sfc engines fetch` has downloaded:
//
//	javac --release 8 -g:none -cp "LIBRARIES/statefun/*" *.java
//
//go:embed job/*.class
var classes embed.FS

const (
	mainClass  = "SfcJob"
	moduleFile = "sfc-module.yaml" // differs from StateFun's default, since the cluster may have such a file
)

// jarRevision is part of the job's version. Raise it after a change of the classes that running
// jobs need too, so that managing servers replace those jobs.
const jarRevision = 2

// jarOf returns a jar file with the main class and a module. StateFun's own classes are on the cluster's class path.
func jarOf(yaml string) ([]byte, error) {
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	file, err := w.Create(moduleFile)
	if err != nil {
		return nil, err
	}
	_, err = file.Write([]byte(yaml))
	compiled, _ := fs.Sub(classes, "job") // the name is valid
	err = errors.Join(err, w.AddFS(compiled), w.Close())
	return jar.Bytes(), err
}
