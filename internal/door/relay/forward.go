package relay

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	grpcType    = "application/grpc"
	grpcStatus  = "Grpc-Status"
	grpcMessage = "Grpc-Message"
)

// forward passes on requests and answers as they come, because watches and logs do not end.
func forward(api *API, by http.RoundTripper, fail func(w http.ResponseWriter, text string)) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{Transport: by, FlushInterval: -1, ErrorLog: silent,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme = "https"
			p.Out.URL.Host = "127.0.0.1" // a placeholder, because API.connect chooses the server
			p.Out.URL.RawQuery = p.In.URL.RawQuery
		},
		ErrorHandler: func(w http.ResponseWriter, req *http.Request, err error) {
			if req.Context().Err() == nil { // otherwise the client has left
				fail(w, api.report(err))
			}
		}}
}

func (r *Relay) toKubernetes(by http.RoundTripper) http.Handler {
	p := forward(r.Kubernetes, by, func(w http.ResponseWriter, text string) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_ = json.NewEncoder(w).Encode(metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
			Status: metav1.StatusFailure,
			Code:   http.StatusServiceUnavailable, Reason: metav1.StatusReasonServiceUnavailable, Message: text})
	})
	p.ModifyResponse = func(answer *http.Response) error {
		// A pod behind the API server's proxy can answer 401 too.
		if answer.StatusCode == http.StatusUnauthorized && !strings.Contains(answer.Request.URL.Path, "/proxy") {
			r.Kubernetes.report(r.Kubernetes.unauthorized())
		} else {
			r.Kubernetes.report(nil)
		}
		return nil
	}
	return p
}

func (r *Relay) toTalos(by http.RoundTripper) http.Handler {
	p := forward(r.Talos, by, func(w http.ResponseWriter, text string) {
		w.Header().Set("Content-Type", grpcType)
		unavailable(w.Header(), text)
	})
	direct := p.Rewrite
	p.Rewrite = func(req *httputil.ProxyRequest) {
		direct(req)
		for _, key := range []string{"Node", "Nodes"} { // the targets of a call
			for i, name := range req.Out.Header[key] {
				if address := r.Nodes[name]; address.IsValid() {
					req.Out.Header[key][i] = address.String()
				}
			}
		}
	}
	p.ModifyResponse = func(answer *http.Response) error {
		r.Talos.report(nil)
		if answer.Header.Get(grpcStatus) == "" {
			answer.Body = &stream{answer.Body, answer}
			return nil
		}
		// An error without messages has its status in the headers, which end the stream. The proxy sends headers at once
		// and leaves the stream open, so the status has to follow as trailers.
		answer.Trailer = http.Header{}
		for _, key := range []string{grpcStatus, grpcMessage, "Grpc-Status-Details-Bin"} {
			if values := answer.Header[key]; values != nil {
				answer.Trailer[key] = values
				answer.Header.Del(key)
			}
		}
		return nil
	}
	return p
}

// stream ends a broken answer with the code that a lost connection gives. talosctl connects again only after that one,
// such as while it waits for a reboot.
type stream struct {
	io.ReadCloser
	answer *http.Response
}

func (s *stream) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		s.answer.Trailer = http.Header{}
		unavailable(s.answer.Trailer, "bastide door: the connection to the node was lost: "+err.Error())
		err = io.EOF
	}
	return n, err
}

func unavailable(h http.Header, text string) {
	h.Set(grpcStatus, strconv.Itoa(int(codes.Unavailable)))
	h.Set(grpcMessage, url.PathEscape(text))
}
