// This file defines where archives are kept.

package archive

import (
	"context"
	"errors"
	"path"
	"strings"
)

// A Store keeps objects by their names. Its methods may be called concurrently, and return when ctx
// ends.
type Store interface {
	// Put stores an object atomically and durably.
	Put(ctx context.Context, name string, data []byte) error
	// Get returns an object. The error wraps [fs.ErrNotExist] if there is none.
	Get(ctx context.Context, name string) ([]byte, error)
	// List calls f for each object, including all that were stored before the call.
	List(ctx context.Context, f func(name string, size int64)) error
	// Names returns the names that begin with prefix and sort after the string after, in any order. If
	// a name has a slash after the prefix, it is cut off before that slash, and each such shortened
	// name is returned once. For example, the prefix "" yields "a" for the objects a/x and a/y.
	Names(ctx context.Context, prefix, after string) ([]string, error)
	// Delete deletes an object, if it exists.
	Delete(ctx context.Context, name string) error
}

// OpenS3 returns the store of the objects in a bucket whose keys begin with prefix. It is nil
// unless package backends/storage/s3 is linked.
var OpenS3 func(bucket, prefix string) (Store, error)

// ErrNoS3 is the error of [Open] if OpenS3 is nil.
var ErrNoS3 = errors.New(`this executable was built without S3: import _ "github.com/stateful-entities/sfc/backends/storage/s3"`)

const s3Scheme = "s3://"

// IsS3 reports whether a location is in an S3-compatible store.
func IsS3(location string) bool { return strings.HasPrefix(location, s3Scheme) }

// IsMistypedS3 reports whether a location is like s3:BUCKET or s3:/BUCKET, as other tools write it.
func IsMistypedS3(location string) bool {
	return strings.HasPrefix(strings.ToLower(location), "s3:") && !IsS3(location)
}

// Open returns the store at a location, which is a folder or s3://BUCKET/PREFIX. It does not access
// the store.
func Open(location string) (Store, error) {
	if IsMistypedS3(location) {
		return nil, errors.New(`want s3://BUCKET/PREFIX, with two slashes, or ./ in front of a folder whose name begins with "s3:"`)
	}
	if !strings.Contains(location, "://") {
		return &folder{location, make(chan struct{}, 4*parallel)}, nil
	}
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(location, s3Scheme), "/")
	switch {
	case strings.HasPrefix(location, "file://"):
		return nil, errors.New("want the path of a folder without file://")
	case strings.ContainsAny(bucket, "@:") || strings.Contains(location, "?") || bucket == "":
		// The error does not quote the location, because the location may contain a password.
		return nil, errors.New("want a folder or s3://BUCKET/PREFIX: the server and the credentials belong in AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	case OpenS3 == nil:
		return nil, ErrNoS3
	}
	return OpenS3(bucket, strings.TrimLeft(path.Clean("/"+prefix)+"/", "/"))
}
