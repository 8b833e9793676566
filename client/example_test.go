package client_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"

	"dedupledger/client"
)

// A service asks about each document before it processes it. Here a partner sends an invoice twice.
func Example() {
	server := standIn()
	defer server.Close()
	c, err := client.New(server.URL, client.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}

	invoice := []byte("UNB+UNOC:3+ACME:14+HUB:14+261102:0930+77001'UNH+1+INVOIC:D:96A:UN'BGM+380+INV-1'UNT+3+1'UNZ+1+77001'")
	for _, delivery := range []string{"delivery-1", "delivery-2"} {
		// After a crash, ask with the same Attempt, or the first copy would count as its own resend.
		verdict, err := c.CheckDocument(context.Background(), &client.DocumentRequest{Scope: "acme:rest", Document: invoice, Attempt: delivery})
		switch {
		case err != nil: // no verdict: neither process nor acknowledge it
			fmt.Println(delivery, "must be tried again:", err)
		case *verdict.Process:
			fmt.Println(delivery, "is processed")
		default:
			fmt.Println(delivery, "is held back")
		}
	}
	// Output:
	// delivery-1 is processed
	// delivery-2 is held back
}

// standIn answers in place of `dedup run`, so that the example needs no PostgreSQL.
func standIn() *httptest.Server {
	var seen atomic.Bool
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if seen.Swap(true) {
			fmt.Fprint(w, `{"status": "SEEN", "process": false}`)
		} else {
			fmt.Fprint(w, `{"status": "NEW", "process": true}`)
		}
	}))
}
