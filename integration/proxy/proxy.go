// Package proxy is a TCP proxy for tests that delay, hold back or rewrite traffic.
package proxy

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"
)

// AnyPort makes Listen choose a free loopback port.
const AnyPort = "127.0.0.1:0"

// Pipe forwards one direction of a connection. When it returns, the proxy closes
// both ends.
type Pipe func(to, from net.Conn)

// Copy is the Pipe that changes nothing.
func Copy(to, from net.Conn) { _, _ = io.Copy(to, from) }

// Proxy forwards the connections of one listener.
type Proxy struct {
	listener net.Listener
	running  sync.WaitGroup
}

// Listen binds addr. It is separate from Serve because a Kafka broker must know
// the proxy's address before it starts.
func Listen(addr string) (*Proxy, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("starting a proxy: %w", err)
	}
	return &Proxy{listener: l}, nil
}

// Addr is the host:port that clients connect to.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// Serve forwards to target in the background. It calls pipes once per connection.
func (p *Proxy) Serve(target string, pipes func() (requests, responses Pipe)) {
	p.running.Go(func() {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		for {
			client, err := p.listener.Accept()
			if err != nil {
				return
			}
			requests, responses := pipes()
			p.running.Go(func() { p.forward(ctx, client, target, requests, responses) })
		}
	})
}

func (p *Proxy) forward(ctx context.Context, client net.Conn, target string, requests, responses Pipe) {
	defer client.Close()
	server, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p.running.Go(func() { defer cancel(); requests(server, client) })
	p.running.Go(func() { defer cancel(); responses(client, server) })
	<-ctx.Done()
}

// Close closes all connections and waits for the pipes to return.
func (p *Proxy) Close() {
	_ = p.listener.Close()
	p.running.Wait()
}
