package kube

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"
)

func TestNewsRingsWhenAWatchBeginsHasAnEventOrBreaks(t *testing.T) {
	asked := make(chan string)
	lines := make(chan string)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case asked <- r.URL.RequestURI():
		case <-r.Context().Done():
		}

		for http.NewResponseController(w).Flush() == nil {
			select {
			case line := <-lines:
				_, _ = fmt.Fprintln(w, line) // an error shows in the next flush
			case <-r.Context().Done():
				return
			}
		}
	}))
	t.Cleanup(server.Close)

	c, err := New(&rest.Config{Host: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	news := c.News(t.Context(), Selection{Path: "/api/v1/nodes", Fields: "metadata.name=a"})

	for range 2 {
		if got := <-asked; got != "/api/v1/nodes?fieldSelector=metadata.name%3Da&watch=true" {
			t.Fatalf("the watch asks for %s", got)
		}
		<-news

		if Arrived(news) {
			t.Fatal("there is news without an event")
		}
		lines <- `{"type":"MODIFIED"}`
		<-news

		server.CloseClientConnections()
		<-news
	}
}
