package caller

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

func TestFind(t *testing.T) {
	pages := http.NewServeMux()
	for path, text := range map[string]string{"/plain": "203.0.113.3\n", "/sim/client": "203.0.113.4",
		"/private": "10.0.0.1", "/two": "203.0.113.3\n203.0.113.9\n", "/long": strings.Repeat("<p>", 100)} {
		pages.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, text) })
	}
	pages.Handle("/moved", http.RedirectHandler("/plain", http.StatusFound))
	server := httptest.NewTLSServer(pages)
	defer server.Close()
	region := httptest.NewServer(pages)
	defer region.Close()

	trust := server.Client().Transport.(*http.Transport).TLSClientConfig
	plain := server.URL + "/plain"
	for _, c := range []struct {
		sources Sources
		want    string // the address, or a part of the reason
	}{
		{Sources{Flag: "203.0.113.1", Variable: "203.0.113.2", URL: plain, tls: trust}, "203.0.113.1"},
		{Sources{Variable: "203.0.113.2", URL: plain, tls: trust}, "203.0.113.2"},
		{Sources{Region: region.URL, URL: plain, tls: trust}, "203.0.113.4"},
		{Sources{URL: plain, tls: trust}, "203.0.113.3"},
		{Sources{}, "invalid IP"},
		{Sources{Variable: "0.0.0.0/0", URL: plain, tls: trust}, "not a single IP address"},
		{Sources{URL: plain}, "certificate"},
		{Sources{URL: server.URL + "/private", tls: trust}, "not a public address"},
		{Sources{URL: server.URL + "/two", tls: trust}, "not a single IP address"},
		{Sources{URL: server.URL + "/long", tls: trust}, "too long"},
		{Sources{URL: server.URL + "/moved", tls: trust}, "redirect"},
		{Sources{URL: server.URL + "/gone", tls: trust}, "404"},
	} {
		address, err := c.sources.Find(t.Context())
		var got string
		if err != nil {
			got, _ = outcome.Explain(err)
		} else {
			got = address.String()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v gives %q, want %q", c.sources, got, c.want)
		}
	}
}
