// This file reads request ids from headers.

package gateway

import (
	"context"
	"regexp"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc"
)

// quotedID matches a string of a structured field (RFC 9651, section 3.3.3). The IETF's draft of Idempotency-Key has this form.
var quotedID = regexp.MustCompile(`^"([^"\\]|\\["\\])*"$`)

// meantID returns the id that a client means by text. "k" in quotes means k, unless a request is recorded under the id with its quotes.
// Earlier releases kept them, and a request that is repeated after an upgrade must not run again.
func (h *Handler) meantID(ctx context.Context, text string) (string, *sfc.Error) {
	if !strings.HasPrefix(text, `"`) || !quotedID.MatchString(text) {
		return text, nil
	}
	id, err := strconv.Unquote(text)
	if err != nil || CheckID(id) != nil {
		return text, nil
	}
	if CheckID(text) != nil { // too long to have been recorded
		return id, nil
	}
	if _, err = h.exec.Recorded(ctx, text); err == nil {
		return text, nil
	}
	switch fail := asError(err); fail.Code {
	case "Expired":
		return text, nil
	case "NotFound", "Unimplemented":
		return id, nil
	default:
		return text, fail
	}
}
