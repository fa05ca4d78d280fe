package fraud

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"example.com/oms/internal/config"
	"example.com/oms/internal/money"
)

var httpClient = &http.Client{Timeout: 5 * time.Second}

// Score asks the risk service. It is replaced in tests.
var Score = fetchScore

//sfc:outside timeout=5s attempts=2
func fetchScore(ctx context.Context, customer string, amount money.Cents) (int, error) {
	q := url.Values{"customer": {customer}, "amount": {strconv.FormatInt(int64(amount), 10)}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, config.C.RiskURL+"/score?"+q.Encode(), nil)
	if err != nil {
		return 0, err
	}
	resp, err := httpClient.Do(req)
	if err != nil {
		return 0, fmt.Errorf("risk service: %w", err)
	}
	defer resp.Body.Close() //nolint:errcheck // it is only read
	if resp.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("risk service: %s", resp.Status)
	}
	var out struct {
		Score int `json:"score"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return 0, fmt.Errorf("risk service: %w", err)
	}
	return out.Score, nil
}
