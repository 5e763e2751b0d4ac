package session

import (
	"context"
	"net/netip"
	"strings"
	"sync"

	"bastide/internal/atomicfile"
	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session/caller"
)

// ownAddress is what a session has found out about its machine's address. It asks once.
type ownAddress struct {
	mu    sync.Mutex
	asked bool
	found caller.Address
	err   error
}

// CallerAddress returns the address that the command admits besides admin.cidrs. That is the zero value without
// admin.admitCaller, in the maintenance pod, and if admin.cidrs has to be enough.
func (s *Session) CallerAddress(ctx context.Context) (netip.Addr, error) {
	admin := s.Estate.Admin
	if !admin.AdmitCaller || s.Pod() != nil {
		return netip.Addr{}, nil
	}

	own := &s.outermost().address
	own.mu.Lock()
	defer own.mu.Unlock()
	if !own.asked {
		own.found, own.err = s.outermost().findAddress(ctx, admin)
		own.asked = ctx.Err() == nil
	}
	return own.found.Addr, own.err
}

// knownAddress returns the result of CallerAddress, without asking.
func (s *Session) knownAddress() netip.Addr {
	own := &s.outermost().address
	own.mu.Lock()
	defer own.mu.Unlock()
	return own.found.Addr
}

func (s *Session) findAddress(ctx context.Context, admin estate.Admin) (caller.Address, error) {
	sources := caller.Sources{Flag: s.config.CallerAddress, Variable: s.Getenv(caller.Variable)}
	if api := s.Getenv("SCW_API_URL"); strings.HasPrefix(api, "http://") { // only a simulated region has no TLS
		sources.Region = api
	} else if !s.Simulated() {
		sources.URL = admin.AddressURL
	}

	found, err := sources.Find(ctx)
	switch {
	case err != nil:
		return caller.Address{}, err
	case !found.IsValid() && len(admin.CIDRs) == 0:
		return caller.Address{}, outcome.Refuse("bastide does not know which address to admit",
			"the file sets admin.admitCaller, and has neither admin.addressUrl nor admin.cidrs",
			advice.Say(caller.Override+", or set admin.addressUrl"))
	case !found.IsValid(), admin.InRanges(found.Addr):
		return caller.Address{}, nil
	}

	if s.config.Openings.IsNewCaller(found.Addr) {
		tellAddress(s, found)
	}
	return found, nil
}

// addressAdvice says what to do if the bastion does not answer. It is empty if the command has no address of its own.
func addressAdvice(address netip.Addr, gateway blueprint.Gateway) advice.Advice {
	switch {
	case !address.IsValid():
		return advice.Advice{}
	case !gateway.ShutAtRest: // commands add their addresses to no other bastion
		return advice.Sayf("`%s` has to apply admin.admitCaller first; until then, bastide cannot admit %s",
			advice.Up(), address.String())
	}
	return advice.Say("bastide admitted " + address.String() +
		"; if your network uses another address towards Scaleway, give that with --" + caller.Flag)
}

// tellAddress names the caller's address if it differs from that of the last command here.
func tellAddress(s *Session, found caller.Address) {
	text := "this machine's address is " + found.String() + ", according to " + found.From
	file := localFile(s, "caller")
	if last, _ := input.ReadFile(file, 1<<10); string(last) == found.String() {
		return
	}
	s.Notice(text)
	_ = atomicfile.Write(file, []byte(found.String()), 0o600) // otherwise the next command says it again
}
