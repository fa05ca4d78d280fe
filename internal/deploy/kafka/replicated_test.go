// This file tests replicated servers of the target native with sign-in and ACLs.

package kafka_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/native/replicated"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// serveNative starts a server in this process.
func serveNative(t *testing.T, args ...string) (url string, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	var running sync.WaitGroup
	running.Go(func() {
		gateway.Run(ctx, replicated.Target(gatewaytest.Program(), gatewaytest.Text(), runner.Limits{}), append(args, "--listen=127.0.0.1:0"), w, t.Output())
		_ = w.Close()
	})
	t.Cleanup(running.Wait)
	stop = func() { cancel(); running.Wait() }
	line, err := bufio.NewReader(r).ReadString('\n')
	require.NoError(t, err)
	require.NoError(t, r.Close())
	return strings.Fields(line)[2], stop
}

// With each method of sign-in, a server joins from a snapshot, takes over, and answers a request from a recreated topic.
func TestSecuredBrokerWithReplication(t *testing.T) {
	sample.With(t, sample.Engines)
	b, prefix := startSecured(t), topics.Prefix(topics.Deployment(gatewaytest.Program().ID, ""))+"."
	b.allow(t, "ann", sarama.AclResourceTopic, prefix,
		sarama.AclOperationRead, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs, sarama.AclOperationDelete, sarama.AclOperationCreate)
	b.allow(t, "ann", sarama.AclResourceTransactionalID, prefix, sarama.AclOperationWrite)
	dir := t.TempDir()
	url, stop := serveNative(t, "--data", dir)
	resp, err := http.Post(url+"/v1/NewCounter", "application/json", strings.NewReader("[1]"))
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	stop()

	sasl := func(more ...string) []string {
		return append(more, "--kafka", b.sasl, "--kafka-security=sasl_ssl", "--kafka-user=ann", "--kafka-password-file", b.file("password"))
	}
	for i, args := range [][]string{
		{"--kafka", b.ssl, "--kafka-security=ssl", "--kafka-cert", b.file("ann.crt"), "--kafka-key", b.file("ann.key")},
		sasl("--kafka-mechanism=PLAIN"), sasl("--kafka-mechanism=SCRAM-SHA-256"), sasl("--kafka-mechanism=SCRAM-SHA-512"),
		sasl("--kafka-mechanism=OAUTHBEARER", "--kafka-token-url", b.tokenURL, "--kafka-scope=a b"),
	} {
		_, next := serveNative(t, append(args, "--kafka-ca", b.file("broker.crt"), "--data", dir, "--replicate", "--kafka-requests", "--kafka-changes", "--partitions=1")...)
		stop()
		stop, dir = next, t.TempDir()
		requests := prefix + "-native-requests"
		old, err := b.root.TopicID(requests)
		require.NoError(t, err)
		require.NoError(t, b.root.Admin().DeleteTopic(requests))
		eventually(t, func() bool {
			id, err := b.root.TopicID(requests)
			if err == nil && id != old {
				_, err = b.root.Partition(requests, 0).Produce(fmt.Appendf(nil, `{"id":"r%d","method":"Counter.Bump","key":"1"}`, i))
			}
			return err == nil && id != old
		})
		for _, topic := range []string{"-native-answers", "-native-changes"} {
			var values []string
			eventually(t, func() bool {
				values = nil
				err := b.root.Each(prefix+topic, func(r kafka.Record) error { values = append(values, string(r.Value)); return nil })
				return err == nil && len(values) > i
			})
			require.Contains(t, values[i], fmt.Sprintf(":%d}", i+1))
		}
	}
	stop()
}
