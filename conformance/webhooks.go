// This file tests that only signed deliveries reach the functions of webhooks, and that each event takes effect once.

package conformance

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/ir"
)

const (
	webhookProgram = "processes/webhooks" // the language case that these tests run
	webhookSecret  = "only-for-the-conformance-suite"
)

func webhooks() []Test {
	needs := backends.Features{backends.Webhooks, backends.Recorded, backends.Transactions, backends.Lifecycle, backends.Processes, backends.Results}
	return []Test{
		{
			Name: "webhooks/unsigned", Promise: Input, Set: Extended, Needs: needs, Able: []Ability{CanPrograms}, Run: unsignedCalls,
			Says: "a function that the IR marks as that of a webhook refuses unsigned calls, even if it has no path",
		},
		{
			Name: "webhooks/redelivery", Promise: ExactlyOnce, Set: Extended, Needs: needs, Able: []Ability{CanPrograms}, Run: redeliveries,
			Says: "an event that was rolled back gets status 503 and runs again, but not one that has returned an error, committed or started a process",
		},
	}
}

// webhooksOf returns the webhooks of a language case on this target.
func (p *Process) webhooksOf(name string) []webhook.Hook {
	if name != webhookProgram || !p.backend.Features().Has(backends.Webhooks) {
		return nil
	}
	return []webhook.Hook{{Name: "now", Function: "Paid", Scheme: webhook.GitHub}, {Name: "slowly", Function: "PaidSlowly", Scheme: webhook.GitHub}}
}

// markWebhooks is like webhooksOf, and marks the functions in the program of the case.
func (p *Process) markWebhooks(name string, program *ir.Program) []webhook.Hook {
	hooks := p.webhooksOf(name)
	if hooks != nil {
		program.Webhooks = []string{"Marked"}
		webhook.Mark(program, hooks)
	}
	return hooks
}

// deliver sends an event for an account as GitHub's form, and checks the status and a part of the response.
func deliver(t T, s Session, hook, secret, account string, status int, part string) {
	t.Helper()
	body := []byte("payload=" + url.QueryEscape(fmt.Sprintf(`{"to": %q}`, account)))
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(body)
	header := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "X-Hub-Signature-256": {fmt.Sprintf("sha256=%x", mac.Sum(nil))}}
	resp, text, err := s.Raw(t.Context(), http.MethodPost, webhook.Root+hook, header, body)
	if err != nil {
		fatal(t, "%v", err)
	}
	if resp.StatusCode != status || !strings.Contains(string(text), part) || strings.Contains(string(text), "private") {
		t.Errorf("the event for %q\n  want %d with %q, and without the text of an error\n  got  %d %s", account, status, part, resp.StatusCode, text)
	}
}

func startWebhooks(t T, b *Bench, settings Settings) Service {
	service, err := b.target.(Programs).StartProgram(t.Context(), webhookProgram, settings)
	if err != nil {
		fatal(t, "%v", err)
	}
	return service
}

func unsignedCalls(t T, b *Bench) {
	service := startWebhooks(t, b, Settings{})
	defer stop(t, service)
	s := service.Session()
	expect(t, s, To("Open", "a", ""), `"a"`)
	for _, function := range []string{"Paid", "PaidSlowly", "Marked"} {
		fails(t, s, To(function, map[string]string{"To": "a"}), "PermissionDenied")
	}
	deliver(t, s, "now", "a guess", "a", http.StatusUnauthorized, "")
	expect(t, s, On("Account", "a", "Balance"), "0")
}

func redeliveries(t T, b *Bench) {
	service := startWebhooks(t, b, Settings{Virtual: true})
	defer stop(t, service)
	s := service.Session()
	open := func(id, fault string) { expect(t, s, To("Open", id, fault), `"`+id+`"`) }
	settle := func(hook, id, part, balance string) {
		for range 2 {
			deliver(t, s, hook, webhookSecret, id, http.StatusOK, part)
			mustAnswer(t, "advancing the clock")(s.Advance(t.Context(), time.Second))
			expect(t, s, On("Account", id, "Balance"), balance)
			expect(t, s, On("Account", id, "Repair"), "null")
		}
	}
	deliver(t, s, "now", webhookSecret, "early", http.StatusServiceUnavailable, "NotFound")
	open("early", "")
	settle("now", "early", "", "1")
	for _, x := range [][2]string{{"panic", "Panic"}, {"exists", "AlreadyExists"}, {"key", "InvalidArgument"}, {"limit", "LimitExceeded"}, {"again", "Unavailable"}} {
		id, code := x[0], x[1]
		open(id, id)
		deliver(t, s, "now", webhookSecret, id, http.StatusServiceUnavailable, code)
		expect(t, s, On("Account", id, "Repair"), "null")
		settle("now", id, "", "1")
	}
	open("error", "error")
	settle("now", "error", "Application", "0")
	open("process", "")
	settle("slowly", "process", "", "1")
}
