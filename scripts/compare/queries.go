// This file measures queries on sfc and PostgreSQL, which have the same loans.

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// loansTable is the format of the SQL that creates the same rows as the function Open of package
// loans. Its arguments are the number of installments and the number of loans.
const loansTable = `
create table loans as select n::bigint as id,
  (array['current', 'late', 'delinquent', 'repaid'])[cents %% 4 + 1] as status,
  cents * 0.01 as balance,
  to_timestamp(1700000000 + cents * 60) as created,
  array(select (cents / 100 + i) * 0.01 from generate_series(0, %d - 1) i) as installments
from generate_series(0, %d - 1) n, lateral (select n::bigint * 7919 %% 1000003 as cents) c;
alter table loans add primary key (id);
create index on loans (created, id)`

// A report runs a query. It returns a function, rows, that formats the result. Only the query is
// timed, not the call of rows.
type report func(ctx context.Context) (rows func() []string, err error)

// post returns the body of the response to a POST request.
func (n *native) post(ctx context.Context, path, body string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, n.url+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s", path, text)
	}
	return text, errors.Join(err, response.Body.Close())
}

// report returns a report that reads one page of a selection after another.
func (n *native) report(members string) report {
	next := ""
	return func(ctx context.Context) (func() []string, error) {
		text, err := n.post(ctx, "/query", fmt.Sprintf(`{"select": [{"type": "Loan", "after": %q, %s}]}`, next, members))
		return func() (rows []string) {
			var result struct {
				Select [1]struct {
					Entities []struct{ Key string }
					Groups   []struct {
						Value, Sum string
						Count      int
					}
					Next string
				}
			}
			if err := json.Unmarshal(text, &result); err != nil {
				return []string{err.Error()}
			}
			next = result.Select[0].Next
			for _, x := range result.Select[0].Entities {
				rows = append(rows, x.Key)
			}
			for _, g := range result.Select[0].Groups {
				rows = append(rows, fmt.Sprint(g.Value, " ", g.Count, " ", g.Sum))
			}
			return rows
		}, err
	}
}

func (p *postgres) groupedSum(ctx context.Context) (func() []string, error) {
	const sum = "select concat_ws(' ', status, count(*), trim_scale(sum(balance))) from loans group by status order by status"
	rows, _ := p.pool.Query(ctx, sum) // rows has the error too
	list, err := pgx.CollectRows(rows, pgx.RowTo[string])
	return func() []string { return list }, err
}

// pages returns a report that reads the next page on each call, and starts over after the last
// loan.
func (p *postgres) pages(loans int) report {
	var created time.Time
	var id, read int
	return func(ctx context.Context) (func() []string, error) {
		if read >= loans {
			created, read = time.Time{}, 0
		}
		var ids []string
		const page = "select * from loans where (created, id) > ($1, $2) order by created, id limit 20"
		rows, _ := p.pool.Query(ctx, page, created, id) // rows has the error too
		_, err := pgx.ForEachRow(rows, []any{&id, nil, nil, &created, nil}, func() error {
			ids = append(ids, fmt.Sprint(id))
			return nil
		})
		read += len(ids)
		return func() []string { return ids }, err
	}
}

// compareQueries prints the median times of both systems. It fails if any two results differ.
func compareQueries(ctx context.Context, dir string, loans, installments int, duration time.Duration) (err error) {
	n, err := runProgram("loans", dir+"/sfc")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.close()) }()
	started, err := startPostgres(ctx, dir+"/postgres", 1)
	if err != nil {
		return err
	}
	p := started.(*postgres)
	defer func() { err = errors.Join(err, p.close()) }()
	for first := 0; first < loans; first += 200 {
		if _, err := n.post(ctx, "/v1/Open", fmt.Sprintf("[%d, %d, %d]", first, min(first+200, loans), installments)); err != nil {
			return err
		}
	}
	for _, statement := range []string{fmt.Sprintf(loansTable, installments, loans), "vacuum analyze loans"} {
		if _, err := p.pool.Exec(ctx, statement); err != nil {
			return err
		}
	}
	fmt.Printf("| %d loans with %d installments | sfc native | PostgreSQL | ratio |\n| --- | --- | --- | --- |\n", loans, installments)
	return errors.Join(
		inTurns(ctx, "grouped sum", duration, n.report(`"sum": "Balance", "group": "Status"`), p.groupedSum),
		inTurns(ctx, "indexed page of 20", duration, n.report(`"order": "Created", "limit": 20`), p.pages(loans)))
}

// inTurns runs two reports alternately, and prints a row of the table.
func inTurns(ctx context.Context, name string, duration time.Duration, ours, theirs report) error {
	var times [2][]time.Duration
	for end := time.Now().Add(duration); times[0] == nil || time.Now().Before(end); {
		var results [2][]string
		for i, run := range []report{ours, theirs} {
			begin := time.Now()
			rows, err := run(ctx)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			times[i] = append(times[i], time.Since(begin))
			results[i] = rows()
		}
		if !slices.Equal(results[0], results[1]) {
			return fmt.Errorf("%s: sfc has %q, and PostgreSQL %q", name, results[0], results[1])
		}
	}
	a, b := resultOf(times[0], duration).latency.Seconds(), resultOf(times[1], duration).latency.Seconds()
	fmt.Printf("| %s | %.2f ms | %.2f ms | %.1f |\n", name, a*1000, b*1000, a/b)
	return nil
}
