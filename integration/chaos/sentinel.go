package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"

	"dedupledger/integration/proxy"
)

// proxySentinel rewrites the ports in Sentinel's replies. Sentinel gives every client
// the same addresses; with ports of its own, one filter can be cut off from Redis
// alone. A replacement must have as many digits, or RESP lengths would be wrong.
func proxySentinel(sentinel string, instead map[string]string) (*proxy.Proxy, error) {
	for told, own := range instead {
		if len(told) != len(own) {
			return nil, fmt.Errorf("ports %s and %s differ in length", told, own)
		}
	}
	p, err := proxy.Listen(proxy.AnyPort)
	if err != nil {
		return nil, err
	}
	p.Serve(sentinel, func() (requests, responses proxy.Pipe) {
		return proxy.Copy, func(to, from net.Conn) { replacePorts(to, from, instead) }
	})
	return p, nil
}

// replacePorts copies line by line: Sentinel sends only whole lines.
func replacePorts(to io.Writer, from io.Reader, instead map[string]string) {
	lines := bufio.NewReader(from)
	w := bufio.NewWriter(to)
	for {
		line, err := lines.ReadBytes('\n')
		for told, own := range instead {
			line = bytes.ReplaceAll(line, []byte(told), []byte(own))
		}
		_, wrong := w.Write(line)
		if lines.Buffered() == 0 {
			wrong = errors.Join(wrong, w.Flush())
		}
		if err != nil || wrong != nil {
			return
		}
	}
}

func port(addr string) string {
	_, p, _ := net.SplitHostPort(addr) // ours
	return p
}
