package app

import (
	"context"
	"time"
)

// delayShutdown keeps the API serving for http.shutdown_delay after ctx ends, while /readyz
// fails. Load balancers learn of a stop only after the process does, and go on sending
// requests until then. The returned function waits for the end of the delay.
func (a *app) delayShutdown(ctx context.Context) (wait func()) {
	delay := a.Config.HTTP.ShutdownDelay
	if delay == 0 || a.drain == nil {
		return func() {}
	}
	over := make(chan struct{})
	unset := context.AfterFunc(ctx, func() {
		defer close(over)
		a.ready.SetStopping()
		a.drain.CloseConnections()
		a.Log.Info("stopping: serving until load balancers have moved on", "delay", delay.String())
		time.Sleep(delay)
	})
	return func() {
		if !unset() {
			<-over
		}
	}
}
