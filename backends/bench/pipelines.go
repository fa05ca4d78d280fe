// This file measures the transform of the target beam against a hand-written stateful DoFn.

package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"

	"github.com/stateful-entities/sfc/backends/bench/plan"
)

// A Pipeline compares the transform with the hand-written DoFn on one input. The results are medians over all rounds.
type Pipeline struct {
	Input    string           `json:"input"`
	Requests int              `json:"requests"`
	Measured plan.TrialResult `json:"measured"`
	Baseline plan.TrialResult `json:"baseline"`
	Ratios   []float64        `json:"ratios"` // of the throughputs, in each round
	Aim      *Aim             `json:"aim,omitempty"`
}

var ofDoFn = &Aim{Of: Throughput, AtLeast: 0.9}

// pipelines measures each kind of input in two sizes, and adds the rows to the report.
func (a *app) pipelines(ctx context.Context, report *Report, say *progress) error {
	for _, kind := range []struct {
		input string
		trial plan.Trial
		aim   *Aim
	}{
		{"bounded", plan.Trial{}, ofDoFn},
		{"unbounded", plan.Trial{Unbounded: true}, ofDoFn},
		{"unbounded, with ids", plan.Trial{Unbounded: true, IDs: true}, nil},
	} {
		for _, requests := range []int{5 * a.plan.Accounts, 50 * a.plan.Accounts} {
			t, row := kind.trial, Pipeline{Input: kind.input, Requests: requests, Aim: kind.aim}
			t.Accounts, t.Field, t.Requests, t.Seed = a.plan.Accounts, a.plan.Field, requests, a.plan.Seed
			say.say("%s: %d requests", row.Input, requests)
			var results [2][]plan.TrialResult
			for round := range a.plan.Rounds {
				for side := range results {
					t.ByHand = side == 1
					result, err := a.runTrial(ctx, t)
					if err != nil {
						return fmt.Errorf("%s: %w", row.Input, err)
					}
					results[side] = append(results[side], result)
				}
				row.Ratios = append(row.Ratios, results[1][round].Seconds/results[0][round].Seconds)
			}
			for side, into := range []*plan.TrialResult{&row.Measured, &row.Baseline} {
				into.Seconds = median(results[side], func(r plan.TrialResult) float64 { return r.Seconds })
				into.Memory = median(results[side], func(r plan.TrialResult) float64 { return r.Memory })
			}
			report.Pipelines = append(report.Pipelines, row)
		}
	}
	return nil
}

func (a *app) runTrial(ctx context.Context, t plan.Trial) (result plan.TrialResult, err error) {
	text, _ := json.Marshal(t) // it consists of numbers
	cmd := exec.CommandContext(ctx, a.plan.Programs[plan.ByHand], string(text))
	cmd.Stderr = os.Stderr
	if text, err = cmd.Output(); err != nil {
		return result, err
	}
	return result, json.Unmarshal(text, &result)
}

func (p Pipeline) cells() []string {
	ratio, aim, met := median(p.Ratios, func(r float64) float64 { return r }), "", ""
	if p.Aim != nil {
		if aim, met = p.Aim.String(), "missed"; p.Aim.met(ratio, 0) {
			met = "met"
		}
	}
	cells := []string{p.Input, count(float64(p.Requests))}
	for _, side := range []plan.TrialResult{p.Measured, p.Baseline} {
		cells = append(cells, duration(side.Seconds*1e6), fmt.Sprintf("%.0f MB", side.Memory/1e6))
	}
	return append(cells, fmt.Sprintf("%.2f", ratio), fmt.Sprintf("%.2f–%.2f", slices.Min(p.Ratios), slices.Max(p.Ratios)), aim, met)
}
