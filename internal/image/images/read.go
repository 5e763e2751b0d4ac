package images

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"strings"
	"syscall"

	"bastide/internal/image"
	"bastide/internal/image/fetch"
	"bastide/internal/image/format"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// What to do after a reading was interrupted.
const (
	readAgain   = "run the command again"
	uploadAgain = "run the command again: it continues the upload"
)

// notRead explains why a source could not be read or used. shown is its name, which what already
// contains. again is the advice if a second attempt may help.
func notRead(what, shown, again string, err error) error {
	var (
		told    *outcome.Error
		status  *fetch.Status
		changed *fetch.Changed
		name    *net.DNSError
		file    *fs.PathError
	)
	why := err.Error()
	if strings.Contains(shown, "://") { // do not repeat the address
		why = strings.ReplaceAll(why, shown, "the server")
	}
	const elsewhere = "download the file yourself and name it instead of the address"
	switch {
	case errors.As(err, &told) || errors.Is(err, context.Canceled):
		return err
	case format.Refused(err) != nil:
		return image.Explain(what, err)
	case errors.Is(err, os.ErrNotExist):
		return outcome.Refuse(what, "there is no such file", "name a file that exists").Because(err)
	case errors.As(err, &file) && file.Op != "read":
		return outcome.Refuse(what, "it cannot be opened: "+file.Err.Error(),
			"check that it is the right file and that you can read it").Because(err)
	case errors.As(err, &changed):
		return outcome.Fail(what, strings.ReplaceAll(err.Error(), shown, "the file"),
			"run the command again when nothing changes the file").Because(err)
	case errors.As(err, &status):
		return outcome.Fail(what, why, advice.Sayf("check the server's answer, or use a file: %s",
			advice.Bastide("image", "build", advice.Env, "--from", "FILE"))).Because(err)
	case errors.Is(err, fetch.ErrRedirect), errors.Is(err, fetch.ErrNoLength):
		return outcome.Fail(what, why, elsewhere).Because(err)
	case errors.Is(err, syscall.ECONNREFUSED), errors.As(err, &name):
		return outcome.Fail(what, why, "check the address and your connection, or "+elsewhere).Because(err)
	}
	return outcome.Fail(what, why, again).Because(err)
}

// Checked is the result of a check.
type Checked struct {
	Name   string
	Result *image.Result
}

// connectAttempts limits how often a command that only reads tries to connect, so that a mistyped
// address fails within a second.
const connectAttempts = 4

// Check checks whether a file or an address has a usable disk image. limit is the largest disk in
// bytes; 0 is the default. progress and notice are optional.
func Check(ctx context.Context, from string, limit int64, progress func(read, total int64), notice func(string)) (*Checked, error) {
	name := fetch.Shown(from)
	failed := func(err error) (*Checked, error) {
		if format.Refused(err) != nil {
			return nil, notRead(name+" is not a usable Talos disk image", name, readAgain, err)
		}
		return nil, notRead("could not check whether "+name+" is a usable Talos disk image", name, readAgain, err)
	}
	src, err := image.Open(ctx, from, nil, fetch.Options{Progress: progress, Notice: notice, Knocks: connectAttempts})
	if err != nil {
		return failed(err)
	}
	defer func() { _ = src.Close() }()
	result, err := image.Check(ctx, src, image.Options{Limit: limit, SourceDigest: true})
	if err != nil {
		return failed(err)
	}
	return &Checked{src.Name(), result}, nil
}

// CheckSource reads the whole file of a new image. Without a file, it asks the Image Factory.
func (i *Layer) CheckSource(ctx context.Context, from string) (*Checked, error) {
	if from == "" {
		return nil, i.CanBeMade(ctx)
	}
	return Check(ctx, from, int64(i.Estate.SmallestRoot()), nil, i.Factory.Notice)
}

// Look reads the beginning of the user's file and refuses it if it is no disk image. The rest is
// checked during the build, as is everything at an address.
func (i *Layer) Look(ctx context.Context, from string) error {
	if fetch.Remote(from) {
		return nil
	}
	what := "cannot use " + from + " as the image of " + i.Estate.Name
	src, err := image.Open(ctx, from, nil, fetch.Options{})
	if err != nil {
		return notRead(what, from, readAgain, err)
	}
	defer func() { _ = src.Close() }()
	if err := image.Look(ctx, src, image.Options{Limit: int64(i.Estate.SmallestRoot())}); err != nil {
		return notRead(what, from, readAgain, err)
	}
	return nil
}
