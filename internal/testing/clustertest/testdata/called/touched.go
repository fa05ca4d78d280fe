package called

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
)

// A Team can have the same key as a job.
//
//sfc:entity
type Team struct {
	ID      string
	Members []string
}

func NewTeam(id string) *Team { return &Team{ID: id} }
func (t *Team) Key() string   { return t.ID }
func (t *Team) job() *Job     { return sfc.Get[Job](strings.ToUpper(t.ID)) }
func (t *Team) size() int     { return t.job().N }
func (t *Team) grow()         { t.job().Add() }
func (t *Team) rest()         { time.Sleep(time.Hour) }

func (t *Team) refuse() error {
	t.job().Add()
	return errors.New("no")
}

// Use touches a job whose key it computes inside a transaction.
//
//sfc:process
func (t *Team) Use(how string) int {
	time.Sleep(0)
	switch how {
	case "read":
		t.size()
	case "write":
		t.grow()
	case "undo":
		_ = t.refuse()
	}
	return len(t.Members)
}

// Peek never waits.
//
//sfc:process
func (t *Team) Peek() bool { return t.size() >= 0 }

//sfc:process
func (t *Team) Card(note string) any {
	time.Sleep(0)
	return struct {
		Team *Team `json:"team"`
		Note string
	}{t, strings.ToLower(note)}
}

//sfc:process
func Found(n int) { NewTeam(fmt.Sprint("t", n)).rest() }

//sfc:process
func Rest(n int) { sfc.Get[Team](fmt.Sprint("t", n)).rest() }

var founders = append(make([]string, 0, 4), "root")

// Staff waits for another entity between an append to a package variable and the use of its result. It returns what other requests have left
// in the spare capacity.
func (t *Team) Staff(j *Job) string {
	left := founders[:2][1]
	members := append(founders, t.ID)
	j.Add()
	t.Members = members
	return "left: " + left
}
