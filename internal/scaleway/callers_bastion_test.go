package scaleway_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
)

// No recording shows how Scaleway answers the request for one entry, so a caller has to be shut out whatever it does.
func TestCallerLeavesTheBastionIfDeletingOneEntryFails(t *testing.T) {
	t.Parallel()
	leaving := netip.MustParseAddr("203.0.113.10")
	staying := netip.MustParseAddr("203.0.113.20")

	for _, status := range []int{400, 404, 405, 204} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			t.Parallel()
			w := bastionForCallers(t)
			callers := scaleway.NewCallers(w.cloud())
			must(callers.Admit(t.Context(), leaving))(t)
			must(callers.Admit(t.Context(), staying))(t)
			w.loadFaults(fmt.Sprintf(`http: [{method: DELETE, path: "/vpc-gw/**", status: %d}]`, status))

			must(callers.Remove(t.Context(), func(a netip.Addr) bool { return a == leaving }))(t)

			w.wantBastionEntries("192.0.2.0/32", "203.0.113.20/32")
		})
	}
}

func TestCallerIsAdmittedToTheBastionOnceIfTheFirstCallFails(t *testing.T) {
	t.Parallel()
	for _, failure := range []string{"applyThenDrop: true", "drop: true", "status: 500"} {
		t.Run(failure, func(t *testing.T) {
			t.Parallel()
			w := bastionForCallers(t)
			w.loadFaults(`http: [{method: POST, path: "/vpc-gw/**", nth: 1, ` + failure + `}]`)

			must(scaleway.NewCallers(w.cloud()).Admit(t.Context(), netip.MustParseAddr("203.0.113.10")))(t)

			w.wantBastionEntries("192.0.2.0/32", "203.0.113.10/32")
		})
	}
}

func TestALaggingReadingBringsNoCallerBackToTheBastion(t *testing.T) {
	t.Parallel()
	w := bastionForCallers(t)
	callers := scaleway.NewCallers(w.cloud())
	must(callers.Admit(t.Context(), netip.MustParseAddr("203.0.113.10")))(t)
	must(callers.Admit(t.Context(), netip.MustParseAddr("203.0.113.20")))(t)

	must(scaleway.NewCallers(w.cloud(lagAfterSecondDeletion)).Remove(t.Context(), everyCaller))(t)

	w.wantBastionEntries("192.0.2.0/32")
}

// lagAfterSecondDeletion answers one reading of a gateway with its state before the first deletion.
func lagAfterSecondDeletion(next http.RoundTripper) http.RoundTripper {
	var before []byte
	deletions := 0
	return transport(func(req *http.Request) (*http.Response, error) {
		res, err := next.RoundTrip(req)
		if err != nil || !strings.Contains(req.URL.Path, "/gateways/") {
			return res, err
		}
		if req.Method == http.MethodDelete {
			deletions++
		}
		if req.Method != http.MethodGet {
			return res, nil
		}

		defer func() { _ = res.Body.Close() }()
		body, err := io.ReadAll(res.Body)
		switch {
		case err != nil:
			return nil, err
		case deletions == 0:
			before = body
		case deletions == 2 && before != nil:
			body = before
			before = nil
		}
		res.Body = io.NopCloser(bytes.NewReader(body))
		res.ContentLength = int64(len(body))
		return res, nil
	})
}

func TestPreviewOfAdmitCallerLeavesAnOpenBastionAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(0))
	w.mustUp()
	w.estate.Admin = onlyCallers()

	w.visitAs("198.51.100.7")

	w.wantBastionEntries("198.51.100.7/32", "203.0.113.0/24")
}

func onlyCallers() estate.Admin {
	return estate.Admin{Door: "bastion", TalosAPI: estate.TalosAPIOnDemand, AdmitCaller: true}
}

func everyCaller(netip.Addr) bool { return true }

func bastionForCallers(t *testing.T) *world {
	e := privateEstate(0)
	e.Admin = onlyCallers()
	w := newWorld(t, e)
	w.mustUp()
	return w
}

// visitAs opens and shuts the way to the nodes, as a plan from an address does.
func (w *world) visitAs(address string) {
	w.Helper()
	cloud := w.cloud()
	callers := scaleway.NewCallers(cloud)
	must(callers.Admit(w.Context(), netip.MustParseAddr(address)))(w)
	must(callers.Remove(w.Context(), everyCaller))(w)
	w.did(scaleway.NewSwitch(cloud).Shut(w.Context()))
}

func (w *world) wantBastionEntries(want ...string) {
	w.Helper()
	var have []string
	for _, r := range w.steadyGateway().BastionAllowedIPs {
		have = append(have, r.String())
	}

	slices.Sort(have)
	if !slices.Equal(have, want) {
		w.Errorf("the bastion allows %v, want %v", have, want)
	}
}
