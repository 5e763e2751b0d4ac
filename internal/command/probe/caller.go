package probe

import (
	"context"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/session"
)

// withCaller returns the file with the caller's address among the admins' ranges. The probe's estate lives for one
// command, so it can admit that address throughout.
func withCaller(ctx context.Context, s *session.Session, file *estate.Estate) (*estate.Estate, error) {
	address, err := s.CallerAddress(ctx)
	if err != nil || !address.IsValid() {
		return file, err
	}

	e := *file
	e.Admin.CIDRs = append(slices.Clone(e.Admin.CIDRs), estate.Prefix{Prefix: netip.PrefixFrom(address, 32)})
	return &e, nil
}
