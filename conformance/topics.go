// This file tests that the function of a topic can only be called through records, and that the
// changes of a failed record are rolled back.

package conformance

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/compile/lanes"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/ir"
)

func topics() []Test {
	needs := backends.Features{backends.Topics, backends.Webhooks, backends.Transactions, backends.Lifecycle, backends.Processes, backends.Results}
	return []Test{{
		Name: "topics/records", Promise: ExactlyOnce, Set: Extended, Needs: needs, Able: []Ability{CanPrograms}, Run: topicRecords,
		Says: "clients cannot call the function of a topic, and a record that fails is rolled back with the code of its failure",
	}}
}

// addTopic declares the topic "payments" in the program that tests webhooks, so that the same
// program can test topics. It does nothing for other programs, or if the target cannot consume
// topics.
func (p *Process) addTopic(name string, program *ir.Program) error {
	if name != webhookProgram || !p.backend.Features().Has(backends.Topics) {
		return nil
	}
	program.Topics = []*ir.Topic{{Name: "payments", Function: "Received"}}
	err := lanes.Add(program)
	ir.Complete(program)
	return err
}

func topicRecords(t T, b *Bench) {
	service := startWebhooks(t, b, Settings{Virtual: true})
	defer stop(t, service)
	s := service.Session()
	send := func(account, part string) {
		// Marshal cannot fail, because the record only holds bytes.
		body, _ := json.Marshal(api.TopicRecord{Value: fmt.Appendf(nil, `{"to":%q}`, account)})
		_, text, err := s.Raw(t.Context(), http.MethodPost, "/topics/payments/records", http.Header{}, body)
		if err != nil {
			fatal(t, "%v", err)
		}
		if !strings.Contains(string(text), part) {
			t.Errorf("the record for %q\n  want %s\n  got  %s", account, part, text)
		}
	}
	send("nobody", `"code":"NotFound"`)
	for _, x := range [][2]string{
		{"panic", "Panic"}, {"exists", "AlreadyExists"}, {"key", "InvalidArgument"}, {"limit", "LimitExceeded"}, {"again", "Unavailable"}, {"error", "Application"},
	} {
		id, code := x[0], x[1]
		expect(t, s, To("Open", id, id), `"`+id+`"`)
		send(id, `"code":"`+code+`"`)
		expect(t, s, On("Account", id, "Repair"), "null")
		send(id, `"result":null`)
		fails(t, s, To("Received", map[string]string{"To": id}), "NotFound")
		expect(t, s, On("Account", id, "Balance"), "1")
	}
}
