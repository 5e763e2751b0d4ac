package assume

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// review is an AdmissionReview or a ConversionReview.
type review struct {
	APIVersion string    `json:"apiVersion"`
	Kind       string    `json:"kind"`
	Request    *request  `json:"request,omitempty"`
	Response   *response `json:"response,omitempty"`
}

type request struct {
	UID               string                       `json:"uid"`
	DesiredAPIVersion json.RawMessage              `json:"desiredAPIVersion"`
	Objects           []map[string]json.RawMessage `json:"objects"`
}

type response struct {
	UID              string                       `json:"uid"`
	Allowed          bool                         `json:"allowed,omitempty"`
	ConvertedObjects []map[string]json.RawMessage `json:"convertedObjects,omitempty"`
	Result           *metav1.Status               `json:"result,omitempty"`
}

const (
	admissionReview  = "AdmissionReview"
	conversionReview = "ConversionReview"
	resourceList     = "APIResourceList"

	allowedAll     = "the region allowed every call"
	changedVersion = "the region changed only the version of each object"
)

// Answer serves one call: it allows everything, and converts only the name of a version. The next call
// needs a new connection, because the pod may be gone by then.
func (w *Webhook) Answer(ctx context.Context, c *kube.Client, conn net.Conn) error {
	certificate := func(host string) (tls.Certificate, error) {
		if w.book.Sealed { // by the name that the caller asks for, because Services can share an external name
			return trusted(host)
		}
		return w.certificate(ctx, c)
	}
	name := w.service.Namespace + "/" + w.service.Name
	return answer(conn, certificate, func(kind string) {
		switch kind {
		case resourceList:
			w.book.note("the aggregated API "+name, "it counts as available, but has no kinds in the region")
		case conversionReview:
			w.book.note("the conversion webhook "+name, changedVersion)
		default:
			w.book.note("the admission webhook "+name, allowedAll)
		}
	})
}

// AnswerURL serves one call of a webhook that has a URL with this host. The Injector notes such webhooks.
func AnswerURL(conn net.Conn, host string) error {
	return answer(conn, func(string) (tls.Certificate, error) { return trusted(host) }, func(string) {})
}

// answer serves one review, and passes its kind to note first. It also serves aggregated APIs. Any other
// call gets an empty answer.
func answer(conn net.Conn, certificate func(host string) (tls.Certificate, error), note func(kind string)) error {
	secure := tls.Server(conn, &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		own, err := certificate(hello.ServerName)
		return &own, err
	}})
	defer func() { _ = secure.Close() }()
	call, err := http.ReadRequest(bufio.NewReader(secure))
	if err != nil {
		return err
	}
	if proxied := call.Header.Get("X-Remote-User") != ""; proxied {
		return answerAggregated(secure, call.URL.Path, note)
	}

	r := review{Request: &request{}}
	if err := json.NewDecoder(call.Body).Decode(&r); err != nil || r.Request == nil {
		return err
	}
	r.Response = &response{UID: r.Request.UID}
	switch r.Kind {
	case conversionReview:
		for _, o := range r.Request.Objects {
			o["apiVersion"] = r.Request.DesiredAPIVersion
		}
		r.Response.ConvertedObjects = r.Request.Objects
		r.Response.Result = &metav1.Status{Status: metav1.StatusSuccess}
	case admissionReview:
		r.Response.Allowed = true
	default:
		return reply(secure, http.StatusOK, nil)
	}
	note(r.Kind)
	r.Request = nil
	return replyJSON(secure, http.StatusOK, r)
}

func replyJSON[T review | metav1.Status | metav1.APIResourceList](to io.Writer, code int, value T) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return reply(to, code, body)
}

func reply(to io.Writer, code int, body []byte) error {
	r := http.Response{StatusCode: code, ProtoMajor: 1, ProtoMinor: 1, Close: true,
		ContentLength: int64(len(body)),
		Header:        http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(body))}
	return r.Write(to)
}
