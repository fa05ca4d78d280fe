// This file connects a worker to its runner.

package process

import (
	"context"
	"math"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
)

// Dial replaces the function with which Beam's SDK connects to a runner. On its connections, sending elements never blocks.
//
// Runners in Java read the output of a bundle only when the worker has finished it, and buffer about 400 MB until then. A worker that waited
// to send more would never finish.
func Dial(_ context.Context, endpoint string, _ time.Duration) (*grpc.ClientConn, error) {
	return DialWith(endpoint)
}

// DialWith is like [Dial], with further options.
func DialWith(endpoint string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+endpoint, append(options, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)), grpc.WithStreamInterceptor(queueData))...)
}

func queueData(ctx context.Context, d *grpc.StreamDesc, c *grpc.ClientConn, method string, open grpc.Streamer, o ...grpc.CallOption) (grpc.ClientStream, error) {
	s, err := open(ctx, d, c, method, o...)
	if err != nil || !strings.HasSuffix(method, ".BeamFnData/Data") {
		return s, err
	}
	return &queued{ClientStream: s}, nil
}

// A queued is a stream whose messages wait in memory until they can be sent.
type queued struct {
	grpc.ClientStream

	mu      sync.Mutex
	waiting []proto.Message // a goroutine runs send as long as it is not empty
	err     error
}

// SendMsg queues a message. It returns the error of an earlier one, if any.
func (q *queued) SendMsg(m any) error {
	message := proto.Clone(m.(proto.Message)) // the SDK reuses its buffers
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err != nil {
		return q.err
	}
	if q.waiting = append(q.waiting, message); len(q.waiting) == 1 {
		go q.send(message)
	}
	return nil
}

// send sends the waiting messages, of which next is the first.
func (q *queued) send(next proto.Message) {
	for next != nil {
		err := q.ClientStream.SendMsg(next)
		q.mu.Lock()
		q.waiting[0], q.waiting, next = nil, q.waiting[1:], nil
		if err != nil {
			q.waiting, q.err = nil, err
		} else if len(q.waiting) > 0 {
			next = q.waiting[0]
		}
		q.mu.Unlock()
	}
}
