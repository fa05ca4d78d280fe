// This file implements the operations on channels, and the channels whose buffer is in the memory of one process.

package concurrent

// A Chan stands for a chan T of any direction. Its zero value is nil.
type Chan[T any] struct{ is channel[T] }

// A channel is a queue, a signal, a clock, or the end of a context. They are different types so that the points-to analysis knows which of them a
// value is: only a queue or clock is written to.
type channel[T any] interface {
	status(o *Op[T]) status
	perform(o *Op[T], r outcome)
	enqueue(o *Op[T])
	dequeue(o *Op[T])
	close()
	length() int
	capacity() int
}

// An Op is a send or receive.
type Op[T any] struct {
	on   channel[T]
	send bool
	slot *slot[T]
}

// A slot is the part of an operation that a queue keeps while the operation blocks. It leads to no channel. Otherwise the points-to analysis would
// find that all channels of a select escape if one does.
type slot[T any] struct {
	Value T      // to send, or received
	OK    bool   // the second result of a receive; for a send, whether it is that of [SendNow]
	at    parked // zero unless it is enqueued
}

// Sending returns the case c <- v.
func Sending[T any](c Chan[T], v T) *Op[T] {
	return &Op[T]{on: c.is, send: true, slot: &slot[T]{Value: v}}
}

// Receiving returns the case <-c.
func Receiving[T any](c Chan[T]) *Op[T] { return &Op[T]{on: c.is, slot: &slot[T]{}} }

func (o *Op[T]) status() status {
	if o.on == nil {
		return status{}
	}
	return o.on.status(o)
}

func (o *Op[T]) perform(r outcome) { o.on.perform(o, r) }

func (o *Op[T]) enqueue(at parked) {
	if o.on != nil {
		o.slot.at = at
		o.on.enqueue(o)
	}
}

func (o *Op[T]) dequeue() {
	if o.slot.at.waiter != nil {
		o.on.dequeue(o)
		o.slot.at = parked{}
	}
}

// Send is c <- v.
func Send[T any](c Chan[T], v T) { Select(Sending(c, v)) }

// SendNow is c <- v in a request.
func SendNow[T any](c Chan[T], v T) {
	o := Sending(c, v)
	o.slot.OK = true
	if Poll(o) < 0 && !sendAhead(o.status().offers) {
		panic(runtimeError("the send would block, and a request cannot wait: send in a select with a default case"))
	}
}

// Receive is v, ok := <-c.
func Receive[T any](c Chan[T]) (T, bool) {
	o := Receiving(c)
	Select(o)
	return o.slot.Value, o.slot.OK
}

// Close is close(c).
func Close[T any](c Chan[T]) {
	if c.is == nil {
		panic(runtimeError("close of nil channel"))
	}
	c.is.close()
}

// Len is len(c).
func Len[T any](c Chan[T]) int {
	if c.is == nil {
		return 0
	}
	return c.is.length()
}

// Cap is cap(c).
func Cap[T any](c Chan[T]) int {
	if c.is == nil {
		return 0
	}
	return c.is.capacity()
}

const (
	errSize        = runtimeError("makechan: size out of range")
	errSendClosed  = runtimeError("send on closed channel")
	errCloseClosed = runtimeError("close of closed channel")
)

// Make is make(chan T, size).
func Make[T any](size int) Chan[T] {
	if size < 0 {
		panic(errSize)
	}
	return Chan[T]{&queue[T]{size: size}}
}

// A queue is a channel of one process.
type queue[T any] struct {
	size               int
	closed             bool
	buffer             []T
	senders, receivers []*slot[T]
}

// peer returns the first blocked operation that o can complete, or nil.
func (q *queue[T]) peer(o *Op[T]) *slot[T] {
	list := q.senders
	if o.send {
		list = q.receivers
	}
	for _, p := range list {
		if p.at.waiter.blocked {
			return p
		}
	}
	return nil
}

func (q *queue[T]) status(o *Op[T]) status {
	if p := q.peer(o); p != nil {
		return status{ready: true, peer: p.at.waiter}
	}
	return status{local: true, ready: q.closed || o.send && len(q.buffer) < q.size || !o.send && len(q.buffer) > 0}
}

func (q *queue[T]) perform(o *Op[T], _ outcome) {
	if o.send && q.closed {
		panic(errSendClosed)
	}
	sender, receiver := o.slot, q.peer(o)
	if p := receiver; p != nil {
		p.at.resume()
		p.at.waiter.performed = true
		q.remove(p, !o.send)
		p.at = parked{}
	}
	if !o.send {
		sender, receiver = receiver, sender
	}
	if sender != nil {
		q.buffer = append(q.buffer, sender.Value)
	}
	if receiver != nil && len(q.buffer) > 0 {
		receiver.Value, receiver.OK, q.buffer = q.buffer[0], true, q.buffer[1:]
	}
}

func (q *queue[T]) enqueue(o *Op[T]) {
	if o.send {
		q.senders = append(q.senders, o.slot)
	} else {
		q.receivers = append(q.receivers, o.slot)
	}
}

func (q *queue[T]) dequeue(o *Op[T]) { q.remove(o.slot, o.send) }

func (q *queue[T]) remove(s *slot[T], send bool) {
	if send {
		q.senders = without(q.senders, s)
	} else {
		q.receivers = without(q.receivers, s)
	}
}

func (q *queue[T]) close() {
	if q.closed {
		panic(errCloseClosed)
	}
	q.closed = true
	for _, s := range q.receivers {
		s.at.resume()
	}
	for _, s := range q.senders {
		s.at.resume()
	}
}

func (q *queue[T]) length() int   { return len(q.buffer) }
func (q *queue[T]) capacity() int { return q.size }
