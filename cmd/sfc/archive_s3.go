// This file links the client of S3; see runWithS3.

//go:build s3

package main

import _ "github.com/stateful-entities/sfc/backends/storage/s3"
