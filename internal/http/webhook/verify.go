// This file reads secrets and verifies signatures.

package webhook

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// minKey is the least length of a key, in bytes. It also keeps a title or a stray word from becoming a key that anybody can guess.
const minKey = 16

// ReadKeys returns the keys in a file with a secret on each line. Lines that begin with # are comments. Errors quote nothing from the file.
func (h Hook) ReadKeys(file string) (keys [][]byte, err error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("webhook %q needs a text file with its secret: %w", h.Name, err)
	}
	for i, line := range strings.Split(string(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		key, err := h.key(line)
		if err != nil {
			return nil, fmt.Errorf("secret file %q, line %d: %w", file, i+1, err)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("secret file %q holds no secret: write that of webhook %q on a line that does not begin with #", file, h.Name)
	}
	return keys, nil
}

var stripeSecret = regexp.MustCompile(`^whsec_\S+$`)

func (h Hook) key(secret string) (key []byte, err error) {
	switch key = []byte(secret); {
	case !utf8.ValidString(secret):
		return nil, errors.New("the secret is not valid UTF-8: save the file in that encoding")
	case strings.ContainsFunc(secret, func(r rune) bool { return !unicode.IsPrint(r) }):
		return nil, errors.New("the secret has an invisible character: delete it")
	case strings.ContainsAny(secret[:1], `"'`) && strings.HasSuffix(secret, secret[:1]):
		return nil, errors.New("the secret is in quotes: delete them")
	case h.Scheme == Stripe && !stripeSecret.MatchString(secret):
		return nil, errors.New("want the signing secret of the endpoint alone, which begins with whsec_")
	case h.Scheme == Standard:
		if key, err = base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimPrefix(secret, "whsec_"), "=")); err != nil {
			return nil, errors.New("want the secret alone, as whsec_ and base64")
		}
	}
	if len(key) < minKey {
		return nil, fmt.Errorf("the secret is too short: want at least %d bytes, or a comment that begins with #", minKey)
	}
	return key, nil
}

// shifted matches an id to which a forger has moved the time and the start of the body. The signed text would be the same.
var shifted = regexp.MustCompile(`\.\d{10}(\.|$)`)

// SignatureHeaders returns the headers that a delivery needs. The first has the signatures.
func SignatureHeaders(scheme string) []string {
	switch scheme {
	case Stripe:
		return []string{"Stripe-Signature"}
	case GitHub:
		return []string{"X-Hub-Signature-256"}
	}
	return []string{"Webhook-Signature", "Webhook-Id", "Webhook-Timestamp"}
}

// Verify returns the id of the event in a delivery. It returns an error unless one of the keys has made one of its signatures, at about
// the time now. The id depends only on what is signed.
func (h Hook) Verify(keys [][]byte, header http.Header, body []byte, now time.Time) (event string, err error) {
	var stamp, prefix string
	var signatures []string
	name, encode := SignatureHeaders(h.Scheme)[0], hex.EncodeToString
	switch h.Scheme {
	case Standard:
		event, stamp = header.Get("Webhook-Id"), header.Get("Webhook-Timestamp")
		if event == "" || stamp == "" || shifted.MatchString(event) {
			return "", errors.New("want the headers Webhook-Id, with an id alone, and Webhook-Timestamp")
		}
		signatures, prefix, encode = items(header, name, " ", "v1,"), event+"."+stamp+".", base64.StdEncoding.EncodeToString
	case Stripe:
		stamp = cmp.Or(items(header, name, ",", "t=")...)
		signatures, prefix = items(header, name, ",", "v1="), stamp+"."
	case GitHub:
		signatures = items(header, name, ",", "sha256=")
	}
	valid := false
	for _, key := range keys {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(prefix))
		mac.Write(body)
		want := []byte(encode(mac.Sum(nil)))
		for _, s := range signatures {
			valid = hmac.Equal(want, []byte(s)) || valid
		}
	}
	if !valid {
		return "", fmt.Errorf("the header %s has no valid signature: sign the exact body with a secret of this webhook", name)
	}
	if h.Scheme == GitHub { // anybody who has seen a delivery can repeat it with another X-GitHub-Delivery
		return fmt.Sprintf("%x", sha256.Sum256(body)), nil
	}
	tolerance := cmp.Or(h.Tolerance, DefaultTolerance)
	if seconds, err := strconv.ParseInt(stamp, 10, 40); err != nil || now.Sub(time.Unix(seconds, 0)).Abs() > tolerance {
		return "", fmt.Errorf("the signed time %.40q is not within %v of the server's clock: sign the delivery again, or correct the clock", stamp, tolerance)
	}
	if h.Scheme == Stripe {
		var members map[string]json.RawMessage
		if json.Unmarshal(body, &members) != nil || json.Unmarshal(members["id"], &event) != nil || event == "" {
			return "", ErrNoID
		}
	}
	return event, nil
}

// ErrNoID is the error for a delivery that has a valid signature, but is not an event.
var ErrNoID = errors.New(`the event has no id: want a JSON object with the string "id"`)

// items returns the items of a header that begin with prefix, without it.
func items(header http.Header, name, separator, prefix string) (list []string) {
	for item := range strings.SplitSeq(strings.Join(header.Values(name), separator), separator) {
		if rest, ok := strings.CutPrefix(strings.TrimSpace(item), prefix); ok {
			list = append(list, rest)
		}
	}
	return list
}
