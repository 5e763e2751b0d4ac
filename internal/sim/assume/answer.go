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

// Answer serves one call: it allows everything, and converts only the name of a version. The next call
// needs a new connection, because the pod may be gone by then.
func (w *Webhook) Answer(ctx context.Context, c *kube.Client, conn net.Conn) error {
	certificate, err := w.certificate(ctx, c)
	if err != nil {
		return err
	}
	secure := tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{certificate}})
	defer func() { _ = secure.Close() }()
	call, err := http.ReadRequest(bufio.NewReader(secure))
	if err != nil {
		return err
	}
	r := review{Request: &request{}}
	if err := json.NewDecoder(call.Body).Decode(&r); err != nil || r.Request == nil {
		return err
	}
	name := w.service.Namespace + "/" + w.service.Name
	r.Response = &response{UID: r.Request.UID}
	if r.Kind == "ConversionReview" {
		for _, o := range r.Request.Objects {
			o["apiVersion"] = r.Request.DesiredAPIVersion
		}
		r.Response.ConvertedObjects = r.Request.Objects
		r.Response.Result = &metav1.Status{Status: metav1.StatusSuccess}
		w.book.note("the conversion webhook "+name, "the region changed only the version of each object")
	} else {
		r.Response.Allowed = true
		w.book.note("the admission webhook "+name, "the region allowed every call")
	}
	r.Request = nil
	body, err := json.Marshal(r)
	if err != nil {
		return err
	}
	answer := http.Response{StatusCode: http.StatusOK, ProtoMajor: 1, ProtoMinor: 1, Close: true,
		ContentLength: int64(len(body)),
		Header:        http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(body))}
	return answer.Write(secure)
}
