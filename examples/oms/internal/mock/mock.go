// Package mock stands in for Stripe, the carrier, the mail relay and the risk service.
package mock

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
)

type object = map[string]any

func Handler() http.Handler {
	var mu sync.Mutex
	payments := map[string]object{}
	mux := http.NewServeMux()
	on := func(pattern string, f func(r *http.Request) (int, object)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			status, body := f(r)
			log.Println(r.Method, r.URL.Path, r.Header.Get("Idempotency-Key"), r.Form.Encode(), status)
			w.WriteHeader(status)
			json.NewEncoder(w).Encode(body) //nolint:errcheck // a mock
		})
	}
	on("POST /v1/payment_intents", func(r *http.Request) (int, object) {
		switch r.FormValue("payment_method") {
		case "pm_declined":
			return 402, object{"error": object{"type": "card_error", "code": "card_declined"}}
		case "pm_outage":
			return 503, object{"error": object{"type": "api_error"}}
		}
		id := "pi_" + r.Header.Get("Idempotency-Key")
		amount, _ := strconv.Atoi(r.FormValue("amount"))
		payments[id] = object{"id": id, "amount": amount, "status": "succeeded"}
		return 200, payments[id]
	})
	on("GET /v1/payment_intents", func(*http.Request) (int, object) {
		return 200, object{"data": slices.Collect(maps.Values(payments))}
	})
	on("POST /v1/refunds", func(r *http.Request) (int, object) {
		return 200, object{"id": "re_" + r.Header.Get("Idempotency-Key"), "payment_intent": r.FormValue("payment_intent")}
	})
	on("GET /score", func(r *http.Request) (int, object) {
		if r.FormValue("customer") == "unknown" {
			return 404, nil
		}
		amount, _ := strconv.Atoi(r.FormValue("amount"))
		return 200, object{"score": min(amount/1000, 100)}
	})
	on("POST /mail", func(r *http.Request) (int, object) {
		var m object
		json.NewDecoder(r.Body).Decode(&m) //nolint:errcheck // a mock
		if m["to"] == "bounce@example.com" {
			return 400, nil
		}
		return 202, nil
	})
	on("POST /parcels", func(r *http.Request) (int, object) {
		var p object
		json.NewDecoder(r.Body).Decode(&p) //nolint:errcheck // a mock
		if p["postcode"] == "00000" {
			return 422, nil
		}
		return 201, object{"tracking": fmt.Sprint("T-", p["reference"])}
	})
	on("POST /parcels/{id}/void", func(*http.Request) (int, object) { return 200, object{} })
	return mux
}
