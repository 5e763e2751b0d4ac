package kube

import "net/http"

// WithToken signs the requests of a transport with the token of a service account. Without one, it changes nothing.
func WithToken(t *http.Transport, token string) http.RoundTripper {
	if token == "" {
		return t
	}
	return bearer{t, token}
}

type bearer struct {
	*http.Transport
	token string
}

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Response == nil { // a redirect may lead to another server
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+b.token)
	}
	return b.Transport.RoundTrip(r)
}
