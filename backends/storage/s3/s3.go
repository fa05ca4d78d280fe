// This file keeps archives in S3-compatible stores.

// Package s3 lets the option archive name an S3-compatible store. A program imports it for that effect:
//
//	import _ "github.com/stateful-entities/sfc/backends/storage/s3"
//
// It is a package of its own, because its client makes a program build more slowly.
package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

func init() { archive.OpenS3 = open }

// store implements [archive.Store].
type store struct {
	client         minio.Core
	chain          chain
	bucket, prefix string
}

func open(bucket, prefix string) (archive.Store, error) {
	if err := s3utils.CheckValidBucketName(bucket); err != nil {
		return nil, fmt.Errorf("bucket %q: %w", bucket, err)
	}
	endpoint, err := url.Parse(cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com"))
	isServer := err == nil && (endpoint.Scheme == "https" || endpoint.Scheme == "http") && endpoint.Host != ""
	if !isServer || endpoint.User != nil || strings.Trim(endpoint.Path, "/") != "" {
		return nil, errors.New("AWS_ENDPOINT_URL: want a URL like https://s3.example.com, without a user or a path")
	}
	transport, err := minio.DefaultTransport(endpoint.Scheme == "https")
	if err != nil {
		return nil, err
	}
	transport.MaxIdleConnsPerHost = archive.ReadAhead
	chain := newChain()
	client, err := minio.NewCore(endpoint.Host, &minio.Options{
		Transport: cutDetector{transport},
		Creds:     chain.credentials(), Secure: endpoint.Scheme == "https", MaxRetries: 4,
		Region: cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
	})
	if err != nil {
		return nil, fmt.Errorf("AWS_ENDPOINT_URL: %w", err)
	}
	client.SetS3EnableDualstack(false) // Amazon's dual-stack host names bypass private endpoints.
	return &store{*client, chain, bucket, prefix}, nil
}

// A cutDetector is a RoundTripper that detects responses which are cut off. Any error from reading
// a response's body then wraps [archive.ErrUnavailable].
type cutDetector struct{ http.RoundTripper }

func (d cutDetector) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := d.RoundTripper.RoundTrip(request)
	if err == nil {
		response.Body = markingBody{response.Body}
	}
	return response, err
}

type markingBody struct{ io.ReadCloser }

func (b markingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = unavailable(err)
	}
	return n, err
}

func unavailable(err error) error { return fmt.Errorf("%w (%w)", archive.ErrUnavailable, err) }

// explain adds advice to the errors that a wrong configuration causes, and makes the errors of an
// outage wrap [archive.ErrUnavailable].
func (s *store) explain(err error) error {
	switch r := minio.ToErrorResponse(err); {
	case r.Code == minio.NoSuchKey:
		return fs.ErrNotExist
	case r.Code == minio.NoSuchBucket:
		return fmt.Errorf("bucket %q does not exist: create it", s.bucket)
	case r.Code == minio.RequestTimeTooSkewed:
		return fmt.Errorf("the store refuses (%w): set the clock of this machine, or of the store", err)
	case r.StatusCode == http.StatusForbidden:
		return fmt.Errorf("the store refuses (%w): %s", err, s.chain.advice(s.bucket))
	case r.StatusCode == http.StatusTooManyRequests || r.StatusCode >= http.StatusInternalServerError:
		return unavailable(err)
	}
	return err
}

func (s *store) Put(ctx context.Context, name string, data []byte) error {
	sum := md5.Sum(data) // the store checks it; not all stores understand other checksums, or signed chunks
	o := minio.PutObjectOptions{DisableContentSha256: true}
	_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), base64.StdEncoding.EncodeToString(sum[:]), "", o)
	return s.explain(err)
}

func (s *store) Get(ctx context.Context, name string) ([]byte, error) {
	body, _, _, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{})
	if err != nil {
		return nil, s.explain(err)
	}
	data, err := io.ReadAll(body)
	return data, errors.Join(err, body.Close())
}

func (s *store) List(ctx context.Context, f func(name string, size int64)) error {
	for o := range s.client.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.prefix, Recursive: true}) {
		if o.Err != nil {
			return s.explain(o.Err)
		}
		f(strings.TrimPrefix(o.Key, s.prefix), o.Size)
	}
	return ctx.Err() // the client ends a canceled listing without an error
}

func (s *store) Names(ctx context.Context, prefix, after string) (names []string, _ error) {
	options := minio.ListObjectsOptions{Prefix: s.prefix + prefix}
	if after != "" {
		options.StartAfter = s.prefix + after
	}
	for o := range s.client.ListObjectsIter(ctx, s.bucket, options) {
		if o.Err != nil {
			return nil, s.explain(o.Err)
		}
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(o.Key, s.prefix), "/"))
	}
	return names, ctx.Err() // as in List
}

func (s *store) Delete(ctx context.Context, name string) error {
	err := s.explain(s.client.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{}))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
