// Package rescue writes Talos to the disk of an Elastic Metal server, over SSH to its rescue system.
// Scaleway installs only its own operating systems there.
package rescue

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Cloud boots servers, and remembers in their tags what is on their disks.
type Cloud interface {
	Disk(ctx context.Context, server string) (blueprint.DiskNote, error)
	NoteDisk(ctx context.Context, server string, note blueprint.DiskNote) error
	// Rescue boots the rescue system, which lets these public SSH keys in. RescueLogin reads its login again.
	Rescue(ctx context.Context, server string, keys []string) (blueprint.RescueLogin, error)
	RescueLogin(ctx context.Context, server string) (blueprint.RescueLogin, error)
	// InstallUbuntu gives a blank server an installation, unless it has one.
	InstallUbuntu(ctx context.Context, server string, keys []string) error
	// Boot boots from the disk.
	Boot(ctx context.Context, server string) error
}

// Layer writes disks.
type Layer struct {
	Estate    *estate.Estate
	Cloud     Cloud
	Factory   func() (*factory.Factory, error)
	Talos     func() (estate.Talos, error) // the image that is written
	Signers   func() ([]ssh.Signer, error) // the user's SSH keys
	LookupEnv func(string) (string, bool)
	Step      func(step, text string)                   // gets the progress of a step
	Reading   func(step string) func(read, total int64) // gets the bytes that a step has moved
	Wish      Wish
	Limits    Limits
}

// Apply writes Talos to a server's disk, unless it is there, and boots it.
func (l *Layer) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	w := &diskWriter{Layer: l, step: a.Step, want: a.Step.Spec.(blueprint.MetalDisk)}
	if err := w.apply(ctx, known); err != nil {
		var told *outcome.Error
		if errors.As(err, &told) || errors.Is(err, context.Canceled) {
			return plan.Observed{}, err
		}
		return plan.Observed{},
			outcome.Fail("could not write Talos to the disk of "+a.Step.Node, err.Error(), w.advice()).Because(err)
	}
	w.want.Note = w.note
	return plan.Observed{Step: a.Step.ID, CloudID: w.server, Status: "Talos is on " + w.note.Disk(), Settled: true,
		Spec: w.want}, nil
}

// diskWriter is the state of Apply for one server.
type diskWriter struct {
	*Layer
	step   blueprint.Step
	want   blueprint.MetalDisk
	server string             // its ID
	do     string             // what the user can do about a failure
	note   blueprint.DiskNote // as the tags have it
	*System
}

func (w *diskWriter) advice() string {
	return cmp.Or(w.do, "run the command again: it boots the rescue system again, and starts from the beginning")
}

func (w *diskWriter) apply(ctx context.Context, known plan.Known) (err error) {
	server, ok := known.Get(w.want.Server)
	if !ok || server.CloudID == "" {
		return fmt.Errorf("%s does not exist yet", w.want.Server)
	}
	w.server = server.CloudID
	if w.note, err = w.Cloud.Disk(ctx, w.server); err != nil {
		return err
	}
	if !w.note.Written() || w.Wish.Again {
		if err := w.boot(ctx, server.Spec.(blueprint.MetalServer).Address); err != nil {
			return err
		}
		if err := w.write(ctx); err != nil {
			return err
		}
	}
	w.say("booting Talos from " + w.note.Disk())
	return w.Cloud.Boot(ctx, w.server)
}

func (w *diskWriter) say(text string) { w.Step(w.step.ID, text) }

// saveNote changes the server's tags.
func (w *diskWriter) saveNote(ctx context.Context, note blueprint.DiskNote) error {
	if note == w.note {
		return nil
	}
	w.note = note
	return w.Cloud.NoteDisk(ctx, w.server, note)
}

// boot boots the rescue system and logs in. If that fails on a blank server, it has Ubuntu installed and tries again.
func (w *diskWriter) boot(ctx context.Context, address netip.Addr) error {
	if _, err := sshPort(w.LookupEnv); err != nil {
		return err
	}
	signers, err := w.Signers()
	if err != nil {
		return err
	}
	keys := slices.Clone(w.Estate.Admin.PublicKeys)
	for _, s := range signers {
		keys = append(keys, string(ssh.MarshalAuthorizedKey(s.PublicKey())))
	}
	if !w.note.Installed {
		err := w.bootAndLogIn(ctx, address, keys)
		switch {
		case err == nil && w.note.Blank: // it needs no installation, and its disks may have data
			w.note.Blank = false
			return w.Cloud.NoteDisk(ctx, w.server, w.note)
		case !errors.Is(err, blueprint.ErrNoRescue):
			return err
		case !w.note.Blank:
			return w.withoutInstallation(err)
		}
		w.say(reason(err))
	}
	w.say("installing Ubuntu, which the rescue system may need first; that takes about 10 minutes")
	if err := w.Cloud.InstallUbuntu(ctx, w.server, keys); err != nil {
		return err
	}
	w.note.Installed = true
	return w.bootAndLogIn(ctx, address, keys)
}

// reason is an error without its advice.
func reason(err error) string {
	var explained *outcome.Error
	if errors.As(err, &explained) {
		return explained.Summary()
	}
	return err.Error()
}

// withoutInstallation explains a rescue system that fails on a server that may hold data.
func (w *diskWriter) withoutInstallation(err error) error {
	if w.note.Path != "" { // it has worked before
		return err
	}
	return outcome.Fail("could not write Talos to the disk of "+w.step.Node, reason(err),
		"run the command again; if that does not help, the rescue system may need an installation first, "+
			"which erases the disks: "+
			"if they have no data, install Ubuntu in the Scaleway console, then run the command again").Because(err)
}

// bootAndLogIn boots the rescue system and waits until it answers.
func (w *diskWriter) bootAndLogIn(ctx context.Context, address netip.Addr, keys []string) error {
	w.say("booting the rescue system, which takes some minutes")
	login, err := w.Cloud.Rescue(ctx, w.server, keys)
	if err != nil {
		return err
	}
	w.System, err = Open(ctx,
		Target{Address: address, Login: login, Signers: w.Signers, LookupEnv: w.LookupEnv, Limits: w.Limits,
			Ask: func(ctx context.Context) (blueprint.RescueLogin, error) { return w.Cloud.RescueLogin(ctx, w.server) }})
	return err
}

// write chooses a disk, clears it, writes the image, reads it back and compares it.
func (w *diskWriter) write(ctx context.Context) error {
	disks, err := w.Disks(ctx)
	if err != nil {
		return err
	}
	c, err := decide(disks, w.want.Rule, w.note, w.Wish)
	if err != nil {
		w.do = "correct metal.disk of the pool in the file, then run the command again"
		if w.Wish.Position > 0 {
			w.do = "run the command again with another --disk-position"
		}
		return err
	}
	if len(c.foreign) > 0 {
		return w.refuseForeign(c.foreign)
	}
	for _, d := range c.kept {
		w.say(fmt.Sprintf("leaving %s as it is: it has %s", d, d.content()))
	}
	if err = w.ensureProgram(ctx, "curl"); err == nil && hasRAID(c.clear) {
		err = w.ensureProgram(ctx, "mdadm")
	}
	if err != nil {
		return err
	}
	if err := w.fetch(ctx); err != nil {
		return err
	}
	if err := w.clearDisks(ctx, c); err != nil {
		return err
	}
	if err := w.copy(ctx, c.target); err != nil {
		return err
	}
	return w.saveNote(ctx, c.after)
}

// refuseForeign says what is on disks that bastide may not clear, and how to allow it.
func (w *diskWriter) refuseForeign(foreign []Disk) error {
	var found []string
	ids := slices.Clone(w.Wish.Erase)
	for _, d := range foreign {
		found = append(found, fmt.Sprintf("%s has %s", d, d.content()))
		ids = append(ids, d.label())
	}
	var flags []string
	if w.Wish.Again {
		flags = append(flags, "--reinstall", w.step.Node)
	}
	if w.Wish.Position > 0 {
		flags = append(flags, "--disk-position", strconv.Itoa(w.Wish.Position))
	}
	w.do = "no disk was changed; if you do not need that data, run the command again with " +
		shell.Command(append(flags, "--erase-disk", strings.Join(ids, ","))...)
	return errors.New(strings.Join(found, "; "))
}

// ensureProgram installs a program in the rescue system, unless it is there.
func (w *diskWriter) ensureProgram(ctx context.Context, program string) error {
	_, err := w.Root(ctx, shell.Command("command", "-v", program), nil)
	if !commandFailed(err) {
		return err
	}
	w.say("installing " + program + " in the rescue system")
	if _, err := w.Root(ctx, install(program), nil); err != nil {
		return missingProgramError{fmt.Errorf("the rescue system has no %s, and cannot install it: %w", program, err)}
	}
	return nil
}

// clearDisks clears disks. It changes the tags before and after, so that a run after a kill knows which disks it may
// clear without asking.
func (w *diskWriter) clearDisks(ctx context.Context, c choice) error {
	if err := w.saveNote(ctx, c.before); err != nil {
		return err
	}
	w.say("clearing " + listed(c.clear))
	script := []string{release(c.clear)}
	for _, d := range c.clear {
		script = append(script, clear(d.Path))
	}
	if _, err := w.Root(ctx, strings.Join(script, "; "), nil); err != nil {
		return fmt.Errorf("could not clear %s: %w", listed(c.clear), err)
	}
	begun := c.after
	begun.Path = blueprint.DiskWriting
	return w.saveNote(ctx, begun)
}

// fetch downloads and unpacks the image to the memory of the rescue system. That can be tried again,
// and the disk is as it was if it fails.
func (w *diskWriter) fetch(ctx context.Context) error {
	u, err := w.unpacker(ctx)
	if err != nil {
		return err
	}
	f, err := w.Factory()
	if err == nil {
		err = f.Register(ctx, w.Estate.Talos) // for upgrades
	}
	if err != nil {
		return err
	}
	talos, err := w.Talos()
	if err != nil {
		return err
	}
	talos.Image.Source = u.form
	if err := f.Register(ctx, talos); err != nil {
		return err
	}
	url := f.Image(talos)
	const tries = 3
	for n := 1; ; n++ {
		header, err := w.Run(ctx, measure(url))
		if err == nil {
			read := w.Reading(w.step.ID)
			total := lengthIn(header)
			_, err = w.run(ctx, download(url, u), nil, func(n int64) { read(n, total) })
		}
		if err == nil {
			return nil
		}
		if n == tries || ctx.Err() != nil || errors.Is(err, errHostKey) {
			return fmt.Errorf("%w %s: %w", errDownload, url, err)
		}
		w.say("the download broke off; trying again")
	}
}

// unpacker finds a program that the rescue system has.
func (w *diskWriter) unpacker(ctx context.Context) (unpacker, error) {
	for _, u := range unpackers {
		_, err := w.Run(ctx, u.test)
		if !commandFailed(err) {
			return u, err
		}
	}
	return unpacker{}, missingProgramError{errors.New("the rescue system has neither zstd nor xz")}
}

// copy writes the image to a disk, reads it back and compares it. It skips the zeros of the image, because the disk has
// just been cleared.
func (w *diskWriter) copy(ctx context.Context, disk Disk) error {
	w.say("writing " + disk.String())
	archive, err := w.Run(ctx, listParts)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoMap, err)
	}
	parts, err := partsOf(archive)
	if err != nil {
		return err
	}
	if _, err := w.Root(ctx, write(disk.Path, parts), nil); err != nil {
		return fmt.Errorf("could not write %s: %w", disk, err)
	}
	w.say("reading disk " + disk.label() + " back")
	if _, err := w.Root(ctx, compare(disk.Path, parts), nil); err != nil {
		return fmt.Errorf("%s does not have what was written to it: %w", disk, err)
	}
	return nil
}

// lengthIn reads the length in the last of some HTTP headers; 0 if there is none.
func lengthIn(headers []byte) (n int64) {
	for line := range bytes.Lines(headers) {
		key, value, _ := strings.Cut(string(line), ":")
		if strings.EqualFold(key, "content-length") {
			n, _ = strconv.ParseInt(strings.TrimSpace(value), 10, 64)
		}
	}
	return n
}
