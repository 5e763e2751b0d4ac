package rehearsal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"bastide/internal/kube"
)

// To see whether a disaster loses data, a rehearsal creates one namespace, and looks for it afterwards.
const newestData = "newest-data"

// writeData writes something to the cluster that no earlier snapshot has.
func (p *Play) writeData(ctx context.Context) error {
	if err := p.callKubernetes(ctx, http.MethodPost, kube.Namespaces.Path(),
		`{"metadata": {"name": "`+newestData+`"}}`); err != nil {
		return fmt.Errorf("could not write to the cluster: %w", err)
	}
	return nil
}

// findData fails unless the cluster still has what writeData wrote.
func (p *Play) findData(ctx context.Context) error {
	if err := p.callKubernetes(ctx, http.MethodGet, kube.Namespaces.Named(newestData), ""); err != nil {
		return fmt.Errorf("could not find the newest data: %w", err)
	}
	return nil
}

// callKubernetes opens the door for one call of the Kubernetes API, and discards the answer.
func (p *Play) callKubernetes(ctx context.Context, method, path, body string) error {
	return p.throughDoor(ctx, func(kubeconfig, proxy string) error {
		return callAs(ctx, kubeconfig, proxy, method, path, body, io.Discard)
	})
}

// throughDoor runs calls while the door is open.
func (p *Play) throughDoor(ctx context.Context, calls func(kubeconfig, proxy string) error) error {
	door, err := p.startDoor(ctx)
	if err != nil {
		return err
	}
	err = calls(door.kubeconfig, door.proxy)
	return cmp.Or(door.stop(), err)
}

// callAs calls Kubernetes with a kubeconfig of bastide.
func callAs(ctx context.Context, kubeconfig, proxy, method, path, body string, answer io.Writer) error {
	server, transport, err := transportFor(kubeconfig, proxy)
	if err != nil {
		return err
	}
	transport.DisableKeepAlives = true
	req, err := http.NewRequestWithContext(ctx, method, server.String()+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	_, err = io.Copy(answer, resp.Body)
	if err := errors.Join(err, resp.Body.Close()); err != nil || resp.StatusCode < http.StatusBadRequest {
		return err
	}
	return errors.New("the API server answers " + resp.Status)
}
