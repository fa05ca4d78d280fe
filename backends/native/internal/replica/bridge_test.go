// This file tests requests, responses and changes in Kafka.

package replica

import (
	"fmt"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// values waits until a topic has n records, and returns their values.
func (d *deployment) values(topic string, n int) (values []string) {
	d.eventually(func() bool { return len(d.read(topic)) >= n })
	for _, r := range d.read(topic) {
		values = append(values, string(r.Value))
	}
	return values
}

func TestTopicsThroughFailovers(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for many failovers")
	d := newDeployment(t)
	d.timing.vacancy = 3
	m := d.start("", "--kafka-requests", "--kafka-changes")
	require.Equal(t, "1", m.call(create))
	answers, changes := []string{}, []string{`{"entity":"Counter/1","state":{"id":1,"n":0}}`}
	for round := range 6 {
		var records []kafka.Record
		for range 1500 {
			records = append(records, kafka.Record{Topic: m.topic(topicRequests), Key: []byte("k"), Value: []byte(`{"id":"r","method":"Counter.Bump","key":"1","reply":"me/1"}`)})
			answers = append(answers, fmt.Sprintf(`{"reply":"me/1","id":"r","changed":["Counter/1"],"result":%d}`, len(changes)))
			changes = append(changes, fmt.Sprintf(`{"entity":"Counter/1","state":{"id":1,"n":%d}}`, len(changes)))
		}
		if round%2 == 0 { // the bridge is running when the records arrive
			d.values(m.topic(topicChanges), len(changes)-len(records))
		}
		require.NoError(t, d.client.Send(records...))
		[]func(){m.kill, m.stop, m.kill}[round%3]()
		m = d.start("") // without the flags
	}
	require.Equal(t, answers, d.values(m.topic(topicAnswers), len(answers)))
	require.Equal(t, changes, d.values(m.topic(topicChanges), len(changes)))
	d.eventually(func() bool {
		left, _, err := m.view().leader.engine.Outgoing(t.Context(), 0)
		return err == nil && len(left) == 0
	})
}

func TestRecordsOfTopics(t *testing.T) {
	d := newDeployment(t)
	m := d.start("", "--kafka-requests", "--kafka-changes", "--partitions=1")
	malformed := [][]byte{nil, {}, []byte("{"), []byte("[1]"), []byte(`{"method":"NewCounter"}`), {0xff, 0}}
	for _, value := range malformed {
		require.NoError(t, d.client.Send(kafka.Record{Topic: m.topic(topicRequests), Value: value}))
	}
	const deposit = `"method":"Account.Deposit","key":"ann",`
	cases := [][2]string{
		{`"id":"a","method":"NewAccount","arguments":{"owner":"ann","balance":1}`, `"result":"ann"`},
		{deposit + `"id":"b","client":true,"caller":"billing","arguments":[5]`, `"result":null`},
		{deposit + `"id":"b","client":true,"caller":"billing","arguments":[5]`, `"result":null`},
		{deposit + `"id":"b","client":true,"caller":"billing","arguments":[6]`, "was used for another request"},
		{deposit + `"id":"c","arguments":[0]`, `"result":null`},
		{deposit + `"id":"c","arguments":[-1]`, "Application"},
		{deposit + `"id":"c","arguments":["x"]`, "InvalidArgument"},
		{deposit + `"id":"c d","client":true,"arguments":[1]`, "InvalidArgument"},
		{deposit + `"id":"c","arguments":[1],"deadline":"2001-01-01T00:00:00Z"`, "DeadlineExceeded"},
		{`"id":"c","method":"Account.audit","key":"ann"`, "NotFound"},
		{`"id":"c","method":"Counter.Bump","key":"x"`, "InvalidArgument"},
		{`"id":"c","kind":"erase","key":"b"`, "InvalidArgument"},
		{`"id":"c","method":"Account.Crash","key":"ann"`, "Panic"},
		{`"id":"c","method":"Account.Balance","key":"ann"`, `"result":6`},
	}
	for _, c := range cases {
		require.NoError(t, d.client.Send(kafka.Record{Topic: m.topic(topicRequests), Value: []byte("{" + c[0] + "}")}))
	}
	for i, answer := range d.values(m.topic(topicAnswers), len(cases)) {
		require.Contains(t, answer, cases[i][1], cases[i][0])
	}
	require.Len(t, d.read(m.topic(topicDeadLetters)), len(malformed))
	require.Len(t, d.read(m.topic(topicChanges)), 2)
	require.Contains(t, m.send("GET", "/v1/requests/b", ""), `"caller":"billing"`)
}

func TestReusedOffsetsOfRequests(t *testing.T) {
	d := newDeployment(t)
	m := d.start("", "--kafka-requests", "--partitions=1")
	require.Equal(t, "1", m.call(create))
	admin, err := sarama.NewClusterAdmin([]string{d.broker}, nil)
	require.NoError(t, err)
	defer func() { _ = admin.Close() }()
	topic, total := m.topic(topicRequests), 0
	recreate := func(ids string) {
		require.NoError(t, admin.DeleteTopic(topic))
		require.NoError(t, d.client.CreateKept(1, topic))
		for _, id := range ids {
			_, err := d.client.Partition(topic, 0).Produce(fmt.Appendf(nil, `{"id":"%c","method":"Counter.Bump","key":"1"}`, id))
			require.NoError(t, err)
		}
	}
	ran := func(ids string) {
		for _, id := range ids {
			total++
			require.Regexp(t, fmt.Sprintf(`"id":"%c".*"result":%d}`, id, total), d.values(m.topic(topicAnswers), total)[total-1])
		}
	}
	for _, ids := range []string{"ab", "c", "defg"} {
		recreate(ids)
		ran(ids)
	}
	m.stop()
	recreate("hijkl")
	m = d.start(m.dir)
	ran("hijkl")

	m.stop()
	recreate("hijkl")
	m = d.start(m.dir)
	d.eventually(func() bool { return strings.Contains(fmt.Sprint(m.view().stalled), "may be a copy") })
	recreate("mn")
	ran("mn")

	// The broker cannot lose records, so the cursor moves instead: to another record, to the end, and beyond it.
	c, err := m.view().leader.newConsumer(m.view().term.Origin, 0)
	require.NoError(t, err)
	for _, c.at.Next = range []int64{1, 3, 4} {
		require.ErrorContains(t, c.verify(c.at.Topic), "has lost the record")
	}
}
