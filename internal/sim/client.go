package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"bastide/internal/sim/fabric"
)

// ClientVariable gives one command an address of its own in a simulated region, so that callers can overlap.
const ClientVariable = "BASTIDE_SIM_CLIENT"

// DefaultClient is the address that the region reports for a program that was given none.
var DefaultClient = netip.MustParseAddr("203.0.113.1")

// clientPage is /sim/client. With ?pid= it is about one process, and otherwise about all programs of this machine.
type clientPage struct {
	clients   *fabric.Clients
	admin     netip.Addr       // the address that real nodes see; optional
	balancers func(netip.Addr) // they know only one address for all programs
}

func (p clientPage) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	query := req.URL.Query()
	pid, err := strconv.Atoi(cmp.Or(query.Get("pid"), "0"))
	if err != nil {
		http.Error(w, "pid has to be the number of a process", http.StatusBadRequest)
		return
	}
	if req.Method != http.MethodPut {
		_, _ = fmt.Fprintln(w, cmp.Or(p.clients.OfProcess(pid), p.admin, DefaultClient))
		return
	}

	text, _ := io.ReadAll(io.LimitReader(req.Body, 100)) // what is cut short is no address
	address, err := netip.ParseAddr(strings.TrimSpace(string(text)))
	if err != nil {
		http.Error(w, "the body has to be an address, such as 203.0.113.20", http.StatusBadRequest)
		return
	}

	switch {
	case pid != 0:
		p.clients.SetProcess(pid, address)
	case query.Get("at") == "balancers":
		p.balancers(address)
	default:
		p.clients.Set(address)
		p.balancers(address)
	}
	w.WriteHeader(http.StatusNoContent)
}

// TakeClientAddress gives this process the address in ClientVariable. It does nothing outside a simulated region.
func TakeClientAddress(ctx context.Context, getenv func(string) string) error {
	address := getenv(ClientVariable)
	region := strings.TrimRight(getenv("SCW_API_URL"), "/")
	if address == "" || !strings.HasPrefix(region, "http://") {
		return nil
	}

	page := fmt.Sprintf("%s/sim/client?pid=%d", region, os.Getpid())
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, page, strings.NewReader(address))
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()

	if answer.StatusCode != http.StatusNoContent {
		return errors.New("the simulated region answers " + answer.Status + "; the variable has to be an address")
	}
	return nil
}
