package jobs

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"example.com/samples/jobs/bank"
)

func (j *Job) Channels()  { go channels(j) }
func (j *Job) Mutex()     { go mutex(j) }
func (j *Job) Readers()   { go readers(j) }
func (j *Job) Group()     { go group(j) }
func (j *Job) Semaphore() { go weighted(j) }
func (j *Job) Outside()   { go outside(j) }
func (j *Job) Timers()    { go timers(j) }
func (j *Job) Audit()     { go audit(j, j.child) }

// channels has a blocked sender, a blocked receiver and a full buffer.
func channels(j *Job) {
	numbers, sum := make(chan int, 2), make(chan int)
	go func() {
		defer close(numbers)
		for i := range 5 {
			numbers <- i + 1
		}
	}()
	go func() {
		time.Sleep(time.Hour)
		digits := 0
		for n := range numbers {
			digits = 10*digits + n
		}
		sum <- digits
	}()
	j.note(fmt.Sprint("digits ", <-sum))
}

func mutex(j *Job) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	count := 0
	for range 3 {
		wg.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			n := count
			time.Sleep(50 * time.Minute)
			count = n + 1
		})
	}
	wg.Wait()
	j.note(fmt.Sprint("counted ", count))
}

// readers waits in RLock, in the function of a Once, and for that function.
func readers(j *Job) {
	var mu sync.RWMutex
	var once sync.Once
	var wg sync.WaitGroup
	var sum atomic.Int64
	var price, fee int64
	mu.Lock()
	for range 2 {
		wg.Add(2)
		go func() {
			defer wg.Done()
			mu.RLock()
			defer mu.RUnlock()
			sum.Add(price)
		}()
		go func() {
			defer wg.Done()
			once.Do(func() {
				time.Sleep(time.Hour)
				fee++
			})
			sum.Add(fee)
		}()
	}
	time.Sleep(time.Hour)
	price = 20
	mu.Unlock()
	wg.Wait()
	j.note(fmt.Sprint("sum ", sum.Load()))
}

// group waits for the limit of one group, and for the end of another.
func group(j *Job) {
	g, ctx := errgroup.WithContext(context.Background())
	ended := 0
	g.Go(func() error {
		time.Sleep(time.Hour)
		return ErrWithdrawn
	})
	g.Go(func() error {
		var inner errgroup.Group
		inner.SetLimit(1)
		for range 3 {
			inner.Go(func() error {
				<-ctx.Done()
				ended++
				return ctx.Err()
			})
		}
		return inner.Wait()
	})
	err := g.Wait()
	j.note(fmt.Sprint("ended ", ended, errors.Is(err, ErrWithdrawn)))
}

func weighted(j *Job) {
	ctx, cancel := context.WithTimeout(context.Background(), 90*time.Minute)
	defer cancel()
	s := semaphore.NewWeighted(3)
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			if s.Acquire(ctx, 2) != nil {
				j.note("late")
				return
			}
			defer s.Release(2)
			time.Sleep(time.Hour)
			j.note("served")
		})
	}
	wg.Wait()
}

// outside has two calls under way. One will succeed, and the other will reach its deadline.
func outside(j *Job) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	rates := make(chan int, 1)
	go func() {
		rate, _ := bank.Rate(ctx, "CHF")
		rates <- rate
	}()
	err := bank.Audit(ctx)
	j.note(fmt.Sprint(<-rates, err))
}

func audit(j *Job, ctx context.Context) {
	err := bank.Audit(ctx)
	time.Sleep(time.Minute)
	j.note(fmt.Sprint("audit: ", err))
}

func timers(j *Job) {
	fired := make(chan string, 2)
	time.AfterFunc(100*time.Minute, func() { fired <- "first" })
	second := time.AfterFunc(110*time.Minute, func() { fired <- "second" })
	ticker, end := time.NewTicker(45*time.Minute), time.NewTimer(170*time.Minute)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			j.note("tick")
		case name := <-fired:
			j.note(fmt.Sprint(name, " ", second.Reset(time.Hour)))
		case <-end.C:
			j.note(fmt.Sprint("end ", second.Stop()))
			return
		}
	}
}
