package rescue

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/google/uuid"
	adv "github.com/siderolabs/go-adv/adv/talos"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/meta"
	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
)

// Keys lets a new server open the encrypted disks of a deleted one. It works in the rescue system of an Instance.
type Keys struct {
	LookupEnv func(string) (string, bool)
	Limits    Limits
}

// wrongPassphrase is the exit status of cryptsetup for a wrong passphrase.
const wrongPassphrase = 2

// Write puts the UUID of a deleted server into the partition META of its disks. Talos then takes it for its own, and
// makes the old keys from it. Write changes nothing if no partition is encrypted, or if the ID does not open them.
func (k Keys) Write(ctx context.Context, at netip.Addr, login ssh.Signer, id string) (encrypted bool, err error) {
	s, err := Open(ctx,
		Target{Address: at, Login: blueprint.RescueLogin{User: root}, LookupEnv: k.LookupEnv, Limits: k.Limits,
			Signers: func() ([]ssh.Signer, error) { return []ssh.Signer{login}, nil }})
	if err != nil {
		return false, err
	}
	disks, err := s.Disks(ctx)
	if err != nil {
		return false, err
	}
	var metas, locked []volume
	for _, d := range disks {
		for _, p := range d.Parts {
			switch {
			case !device.MatchString(p.Path):
			case p.Name == constants.MetaPartitionLabel:
				metas = append(metas, p)
			case p.Format == "crypto_LUKS" &&
				(p.Name == constants.StatePartitionLabel || p.Name == constants.EphemeralPartitionLabel):
				locked = append(locked, p)
			}
		}
	}
	if len(metas) != 1 { // without it, lsblk may not show what is encrypted either
		return false, fmt.Errorf("the rescue system shows %d partitions META, and a node has one", len(metas))
	}
	if len(locked) == 0 {
		return false, nil
	}
	key, err := s.keyAmong(ctx, uuidForms(id), locked)
	if err != nil {
		return true, err
	}
	hasState := slices.ContainsFunc(locked, func(p volume) bool { return p.Name == constants.StatePartitionLabel })
	return true, s.overrideUUID(ctx, metas[0], key, hasState)
}

// uuidForms are the UUIDs that a server with an ID may have shown. Some firmware writes the bytes of the first three
// groups in reverse order.
func uuidForms(id string) []string {
	turned, err := uuid.Parse(id)
	if err != nil {
		return nil
	}
	plain := turned.String()
	slices.Reverse(turned[0:4])
	slices.Reverse(turned[4:6])
	slices.Reverse(turned[6:8])
	return []string{plain, turned.String()}
}

// keyAmong finds the UUID that opens all partitions. Talos's passphrase is the UUID followed by the partition's label.
func (s *System) keyAmong(ctx context.Context, uuids []string, locked []volume) (string, error) {
	_, err := s.Root(ctx, shell.Command("command", "-v", "cryptsetup"), nil)
	if commandFailed(err) {
		_, err = s.Root(ctx, install("cryptsetup-bin"), nil)
	}
	if err != nil {
		return "", fmt.Errorf("the rescue system has no cryptsetup, and cannot install it: %w", err)
	}
next:
	for _, id := range uuids {
		for _, p := range locked {
			_, err := s.Root(ctx, shell.Command("cryptsetup", "luksOpen", "--test-passphrase", "--key-file=-", p.Path),
				strings.NewReader(id+p.Name))
			if exit, ok := errors.AsType[*commandError](err); ok && exit.status == wrongPassphrase {
				continue next
			}
			if err != nil {
				return "", fmt.Errorf("could not try the key of %s: %w", p.Name, err)
			}
		}
		return id, nil
	}
	return "", blueprint.ErrWrongKey
}

// overrideUUID adds one value to META and keeps the others: one of them says how STATE is encrypted. META has two
// copies, and each is on the disk before the other one changes.
func (s *System) overrideUUID(ctx context.Context, p volume, id string, hasState bool) error {
	read := fmt.Sprintf("dd if=%s bs=%d count=2 iflag=fullblock,direct status=none", shell.Word(p.Path), adv.Length)
	before, err := s.Root(ctx, read, nil)
	if err != nil {
		return fmt.Errorf("could not read META: %w", err)
	}
	values, err := adv.NewADV(bytes.NewReader(before))
	if values == nil || (err != nil && hasState) { // a disk that never booted may have no values
		return fmt.Errorf("META is damaged: %w", err)
	}
	if !values.SetTag(meta.UUIDOverride, id) {
		return errors.New("META is full")
	}
	one, err := values.Marshal()
	if err != nil {
		return err
	}
	order := []int{1, 0}
	if new(adv.ADV{Tags: map[adv.Tag]adv.Value{}}).Unmarshal(slices.Clone(before[:adv.Length])) != nil {
		order = []int{0, 1} // the second copy is the only good one
	}
	for _, n := range order {
		write := fmt.Sprintf("dd of=%s bs=%d seek=%d count=1 iflag=fullblock conv=notrunc,fsync status=none",
			shell.Word(p.Path), adv.Length, n)
		if _, err := s.Root(ctx, write, bytes.NewReader(one)); err != nil {
			return fmt.Errorf("could not write META: %w", err)
		}
	}
	after, err := s.Root(ctx, read, nil)
	if err != nil {
		return fmt.Errorf("could not read META back: %w", err)
	}
	if !bytes.Equal(after, slices.Concat(one, one)) {
		return errors.New("META does not have what was written to it")
	}
	return nil
}
