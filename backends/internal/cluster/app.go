// This file starts and stops the parts of an application that run in one process.

package cluster

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/cluster/flink"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
)

// An App is an executor with the other parts of the application that run in this process, such as a broker or an engine.
type App struct {
	gateway.Executor
	stops []func() error // in the order in which the parts have started

	gateway *Executor
	monitor *monitor
	manager *flink.Manager

	beforeUpgrade func(context.Context) error // may be nil

	feed    FeedOptions
	control *feed.Control
	mirror  *mirror.Mirror // nil unless this server is a gateway
	keys    func(folder string, progress func(step string)) (mirror.Keys, error)
	erased  atomic.Pointer[func()] // see OnErasure
}

// Start calls start, which starts the parts. If it fails, Start stops those that run.
func (a *App) Start(start func() error) error {
	err := start()
	if err != nil {
		err = errors.Join(err, a.Close())
	}
	return err
}

// Started adds a part that runs. Close calls stop to stop it.
func (a *App) Started(stop func() error) { a.stops = append(a.stops, stop) }

// Close stops the parts in reverse order.
func (a *App) Close() error {
	var errs []error
	for _, stop := range slices.Backward(a.stops) {
		errs = append(errs, stop())
	}
	return errors.Join(errs...)
}

// StartBroker starts an imitation of a Kafka broker in this process, and returns its address.
func (a *App) StartBroker() (string, error) {
	broker, err := broker.Start(nil)
	if err != nil {
		return "", err
	}
	a.Started(func() error { broker.Close(); return nil })
	return broker.Addresses()[0], nil
}

// StartGateway makes requests go to Kafka.
func (a *App) StartGateway(o Options) error {
	x, err := OpenExecutor(o)
	if err != nil {
		return err
	}
	x.control = a.control
	a.Executor, a.gateway = mirrored{x, a}, x
	a.Started(x.Close)
	return nil
}
