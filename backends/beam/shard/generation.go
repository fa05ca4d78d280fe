// This file decides which submission of a program owns the shards.
//
// A program submits itself when it starts its pipeline: it adds a record to the topic of generations. The record's
// offset is the number of the generation, and the highest number owns the shards. The record also contains the programs
// whose states may be in the log, so that a program that cannot read them is refused before it owns anything.

package shard

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// Names are the names of a program's topics. The topic Generations has a single partition, and
// Answers has any number. Each other topic has one partition for each shard.
type Names struct {
	Requests    string // requests, with the key of their address
	Messages    string // messages between shards
	Log         string // the states of the shards: see log.go
	Answers     string
	Changes     string // committed states, for other programs
	DeadLetters string
	Generations string // one record for each submission
}

// NamesOf returns the names for the program with the given id.
func NamesOf(id string) Names {
	p := topics.Prefix(id) + ".-beam-"
	return Names{p + "requests", p + "messages", p + "log", p + "answers", p + "changes", p + "dead-letters", p + "generations"}
}

// Feed returns the names of the topics of the feed, which have a single partition each.
func (n Names) Feed() feed.Names { return feed.NamesOf(strings.TrimSuffix(n.Log, "log")) }

// Create creates the topics that do not exist, for the given number of shards. It returns an error if a topic exists
// with another number of partitions.
func (n Names) Create(c *kafka.Client, shards int) error {
	err := errors.Join(
		c.CreateCompacted(1, n.Generations),
		c.CreateKept(shards, n.Requests, n.Messages), // shards delete the records that they have taken
		c.Create(shards, n.Answers, n.DeadLetters),
		c.CreateCompacted(shards, n.Log, n.Changes),
	)
	if err != nil {
		return err
	}
	for _, topic := range []string{n.Requests, n.Messages, n.DeadLetters, n.Log, n.Changes} {
		if there, e := c.Partitions(topic); err == nil && (e != nil || there != shards) {
			err = errors.Join(e, fmt.Errorf("topic %q has %d partitions, and cannot have others: say --partitions=%d", topic, there, there))
		}
	}
	return err
}

// written returns the topics to which shards write.
func (n Names) written() []string {
	return []string{n.Messages, n.Log, n.Answers, n.Changes, n.DeadLetters}
}

// submission is the value of a record in the topic Names.Generations.
type submission struct {
	Shards   int               `json:"shards"`
	Types    []string          `json:"types"`           // all entity types that ever existed, in the order of their ranks
	Programs []json.RawMessage `json:"programs"`        // the programs that may have written the stored states, the newest last
	By       string            `json:"by"`              // who has submitted it: Generation.By
	Groups   group.Rule        `json:"groups,omitzero"` // as the first submission has set them
}

// compressed begins a submission that is compressed with gzip, and gives the version of this form. A submission cannot be
// split over several records, because each offset in its topic is a generation.
const compressed = "gzip v1\n"

// grouped precedes a submission that has groups, and gives the version of this form. It keeps releases that know no groups from reading the
// submission, since they would look for entities in the wrong shards.
const grouped = "groups v1\n"

// encode returns the value of the submission's record: JSON, which is compressed if it is long.
func (s *submission) encode() ([]byte, error) {
	mark := ""
	if s.Groups != (group.Rule{}) {
		mark = grouped
	}
	text, err := json.Marshal(s)
	if err != nil || len(text) <= partSize {
		return append([]byte(mark), text...), err
	}
	b := bytes.NewBufferString(mark + compressed)
	w := gzip.NewWriter(b)
	_, err = w.Write(text)
	if err := errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	if limit := kafka.MaxRecord - 1<<10; b.Len() > limit {
		return nil, fmt.Errorf("the IR of the program and of %d earlier versions has %d bytes when compressed, and a Kafka record has room for %d: "+
			"make the program smaller, or start it with new topics", len(s.Programs)-1, b.Len(), limit)
	}
	return b.Bytes(), nil
}

// decodeSubmission decodes what [submission.encode] returns.
func decodeSubmission(value []byte) (*submission, error) {
	s := &submission{}
	value = bytes.TrimPrefix(value, []byte(grouped))
	packed, ok := bytes.CutPrefix(value, []byte(compressed))
	if !ok {
		return s, json.Unmarshal(value, s)
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return s, json.NewDecoder(r).Decode(s)
}

// A Generation is one submission of a program.
type Generation struct {
	Number int64      // the highest number owns the shards
	Types  []string   // names of all entity types that ever existed, in the order of their ranks
	By     string     // the same for all submissions by one process
	Groups group.Rule // which keys share a shard; the same in all generations, because entities cannot move
}

// Apply sets the version of p and the ranks of its types. The version increases with each generation. The rank of a
// type determines the lock order and never changes.
func (g Generation) Apply(p *runner.Program) {
	p.Version = int(g.Number) + 1
	for _, ty := range p.Types {
		ty.Rank = slices.Index(g.Types, ty.Name)
	}
}

// Submit adds a new generation, which owns the shards from then on. text is the program's IR as JSON. Submit returns an
// error if the program cannot read the stored states, or if the number of shards has changed.
func Submit(c *kafka.Client, n Names, shards int, text []byte) (Generation, error) {
	return SubmitGrouped(c, n, shards, group.Rule{}, text, rollback.Check{})
}

// SubmitGrouped is like [Submit]. If this is the first submission, the keys of each group will share a shard. back lets the
// program replace a later version.
func SubmitGrouped(c *kafka.Client, n Names, shards int, groups group.Rule, text []byte, back rollback.Check) (Generation, error) {
	return submit(c, n, rand.Text(), shards, groups, text, back)
}

// Groups returns the groups of the existing shards. It returns the zero rule if there is no submission yet.
func Groups(c *kafka.Client, n Names) (group.Rule, error) {
	end, err := c.End(n.Generations, 0)
	if err != nil || end == 0 {
		return group.Rule{}, err
	}
	s, err := newest(c, n, end)
	if err != nil {
		return group.Rule{}, err
	}
	return s.Groups, nil
}

func submit(c *kafka.Client, n Names, by string, shards int, groups group.Rule, text []byte, back rollback.Check) (Generation, error) {
	for range 10 {
		end, err := c.End(n.Generations, 0)
		if err != nil {
			return Generation{}, err
		}
		s := &submission{Shards: shards, Groups: groups}
		if end > 0 {
			if s, err = newest(c, n, end); err != nil {
				return Generation{}, err
			}
		}
		if s.Shards != shards {
			return Generation{}, fmt.Errorf("the entities are spread over %d shards, and cannot move to others: say --partitions=%d", s.Shards, s.Shards)
		}
		if err := s.adopt(c, n, text, back); err != nil {
			return Generation{}, err
		}
		s.By = by
		record, err := s.encode()
		if err != nil {
			return Generation{}, err
		}
		number, err := c.Append(kafka.Record{Topic: n.Generations, Key: []byte("program"), Value: record})
		if err != nil {
			return Generation{}, err
		}
		if number == end { // otherwise another program was submitted meanwhile, and must be checked too
			return Generation{number, s.Types, by, s.Groups}, nil
		}
	}
	return Generation{}, errors.New("others submit the program again and again")
}

// SubmitAgain submits a program again, as a new generation. mine is the generation of a previous submission by this process. If somebody
// else has submitted the program since then, SubmitAgain returns [ErrReplaced]. After another error, it may be called again, although the
// submission may have reached Kafka.
func SubmitAgain(c *kafka.Client, n Names, mine Generation, shards int, text []byte) (Generation, error) {
	end, err := c.End(n.Generations, 0)
	if err != nil {
		return mine, err
	}
	if end > mine.Number+1 {
		s, err := newest(c, n, end)
		if err != nil {
			return mine, err
		}
		if s.By != mine.By {
			return mine, ErrReplaced
		}
	}
	return submit(c, n, mine.By, shards, mine.Groups, text, rollback.Check{})
}

// Newest returns the number of the newest generation, or -1 if there is none.
func Newest(c *kafka.Client, n Names) (int64, error) {
	end, err := c.End(n.Generations, 0)
	return end - 1, err
}

// newest returns the last submission in the topic Names.Generations. end is the offset at which the topic ends.
func newest(c *kafka.Client, n Names, end int64) (*submission, error) {
	records := make(chan kafka.Record, 1)
	r, err := c.Read(n.Generations, 0, end-1, func(r kafka.Record) {
		select {
		case records <- r:
		default:
		}
	})
	if err != nil {
		return nil, err
	}
	s, err := decodeSubmission((<-records).Value)
	return s, errors.Join(err, kafka.Close(r))
}

// adopt adds a program and its entity types to s. text is the program's IR as JSON. If the newest program in s stores
// states in the same form, the new program takes its place. adopt returns an error if the program cannot read the
// states that earlier programs have stored.
func (s *submission) adopt(c *kafka.Client, n Names, text []byte, back rollback.Check) error {
	var versions []*ir.Program
	for _, t := range append(slices.Clone(s.Programs), text) {
		p, err := ir.Decode(t, "program.ir.json")
		if err != nil {
			return err
		}
		versions = append(versions, p)
	}
	now := versions[len(versions)-1]
	if before := len(versions) - 2; before >= 0 && !ir.StatesDiffer(versions[before], now) {
		s.Programs = s.Programs[:before]
		// CheckStates takes the next-to-last version as the one whose changes have already been accepted.
		// The running version stores states in the same form, so it takes that place.
		versions[before] = now
	}
	s.Programs = append(s.Programs, text)
	for _, e := range now.Entities {
		if !slices.Contains(s.Types, e.Name) {
			s.Types = append(s.Types, e.Name)
		}
	}
	if err := ir.CheckStates(versions, s.Types, nil); err == nil {
		return nil
	}
	return withStates(c, n, s.Shards, func(states rollback.States) error { // slow if there are many, but rarely necessary
		stored := map[string]bool{}
		if err := states(func(entity string, _ []byte, _ runner.Pages) { stored[entity] = true }); err != nil {
			return err
		}
		some := slices.Sorted(maps.Keys(stored))
		noted, err := back.Allow(versions, some, states, func() error { return ir.CheckStates(versions, some, nil) })
		for i, text := range noted {
			s.Programs[i] = text
		}
		return err
	})
}
