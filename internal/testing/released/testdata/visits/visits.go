// Package visits stores the timers of deleted entities, and contexts that only differ in their
// origin. Its IR has final errors, real types and anchors.
package visits

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stateful-entities/sfc"
)

//sfc:entity
type Visit struct {
	id   string
	log  string
	idle *time.Timer
}

func NewVisit(id string) *Visit  { return &Visit{id: id} }
func (v *Visit) Key() string     { return v.id }
func (v *Visit) Log() string     { return v.log }
func (v *Visit) Arm()            { v.idle = time.AfterFunc(time.Hour, func() { v.add("expired") }) }
func (v *Visit) Logout()         { sfc.Delete(v) }
func (v *Visit) Start()          { go compare(v) }
func (v *Visit) add(text string) { v.log += text }

func compare(v *Visit) {
	todo, background := context.TODO(), context.Background()
	time.Sleep(time.Hour)
	v.add(fmt.Sprint(todo == background, todo == context.TODO()))
}

var errRefused = errors.New("refused")

type left struct{}

func (left) topic() string { return "exits" }

//sfc:outside
func publish(event any) (string, error) {
	return event.(interface{ topic() string }).topic(), errRefused
}

//sfc:process
func Publish() string {
	topic, err := publish(left{})
	return fmt.Sprint(topic, " ", errors.Is(err, errRefused))
}
