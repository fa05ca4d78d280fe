// This file has the functions of webhooks. It has no imports, so that tests can add it to the source of another program.

package called

//sfc:entity
type Inbox struct {
	ID    string
	Notes []any
	open  chan bool
}

func NewInbox(id string) *Inbox  { return &Inbox{ID: id, open: make(chan bool)} }
func (b *Inbox) Key() string     { return b.ID }
func (b *Inbox) Open()           { close(b.open) }
func (b *Inbox) gate() chan bool { return b.open }
func (b *Inbox) add(note any)    { b.Notes = append(b.Notes, note) }

type Event struct {
	Inbox *Inbox
	Note  any
}

func Receive(e Event) { e.Inbox.add(e.Note) }

//sfc:process
func ReceiveLater(e Event) {
	<-e.Inbox.gate()
	e.Inbox.add(e.Note)
}
