// Package odd has names and types that are hard for Python.
package odd

import (
	"context"
	"encoding/json"
	"errors"
	"time"
)

var (
	ErrOne = errors.New("one")
	ErrTwo = errors.New("two")
	Error  = errors.New("three")
)

const (
	None  = true
	Text  = "\"\"\"\\N{x}\n\x00\u2028\U0001F600'"
	I     = 1e100
	Query = -1 << 63
)

type Names struct {
	From, Class, Self, List, Int, L int
	UserID, UserId                  int
	Ligature                        int `json:"ﬁx"`
	Plain                           int `json:"fix"`
	Digit                           int `json:"1st"`
	Signs                           int `json:"$%{}"`
	Dunder                          int `json:"__class__"`
	World                           int `json:"世界"`
}

type (
	Tree  map[string]Tree
	Grid  [2][2]Page
	Page  struct{ Time time.Time }
	Ärger struct{}
)

type Values struct {
	Grid   Grid
	Tree   Tree
	Number json.Number
	Any    any
	Bytes  []byte
	Counts map[string]int
	Pairs  map[bool]*Client
	Rare   []int `json:",omitzero"`
	Twice  **float64
	Ärger  Ärger
}

type Short struct{ Missing int }

func (Short) Error() string { return "short" }

//sfc:entity
type Client struct {
	name string
	Name int
}

func NewClient(name string) *Client { return &Client{name: name} }

func (c *Client) Key() string { return c.name }

func (c *Client) State(self, timeout, requestID, lambda, _ int, list []int) {}

//sfc:process
func (c *Client) Await(ctx context.Context, all ...*Client) (map[string]*Client, error) {
	return nil, nil
}

func (c *Client) StartAwait() {}

//sfc:process
func Nap() {}

func Close(all ...byte) []byte { return all }

func EchoNames(n Names) Names { return n }

func Echo(v Values) Values { return v }

func Due(at *time.Time, by map[string][]time.Time) {}

func Count() (int, error) { return 0, errors.Join(ErrOne, ErrTwo, Error, Short{}) }
