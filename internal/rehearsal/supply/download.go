package supply

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"time"

	"bastide/internal/image/fetch"
	"bastide/internal/image/format"
	"bastide/internal/outcome"
	"bastide/internal/outcome/trace"
	"bastide/internal/sim/program"
)

// Variable is the environment variable for a mirror of the official releases.
const Variable = "BASTIDE_KUBERNETES_URL"

const official = "https://dl.k8s.io/release"

// largest is the size limit of a program. The API server has about 90 MB.
const largest = 500 << 20

// A machine that cannot reach the server should begin to build soon, so the first request is repeated only
// briefly. Once the server has answered, waiting for it is cheaper than a build.
const (
	connectTimeout = 6 * time.Second
	firstPatience  = 2 * time.Second
	laterPatience  = time.Minute
)

// download gets the official programs. An error of the type outcome.Error is final: a build from source would
// fail too, or would hide that a file was tampered with.
func (k *Kubernetes) download(ctx context.Context, dir, version string) error {
	base, err := url.Parse(cmp.Or(k.Getenv(Variable), official))
	if err != nil || !protected(base) {
		return outcome.Refuse(Variable+" is not a safe address", "bastide runs the programs that it downloads from there",
			"use https://, or http:// with an address of this machine, such as http://127.0.0.1:8000")
	}
	title := fmt.Sprintf("downloading Kubernetes %s from %s", version, fetch.Shown(base.String()))
	return k.Show(title, program.Kubernetes, func(name string, progress Progress) error {
		release := base.JoinPath(version, "bin", "linux", runtime.GOARCH)
		patience := laterPatience
		if name == program.Kubernetes[0] {
			patience = firstPatience
		}
		sum, err := k.checksum(ctx, release.JoinPath(name+".sha256"), patience)
		if err != nil {
			return err
		}
		file := filepath.Join(dir, name)
		if sumOf(file) == sum { // an earlier command got this far
			return os.Chmod(file, 0o755)
		}
		from, err := k.open(ctx, release.JoinPath(name), laterPatience, progress.Arrived)
		if err != nil {
			return err
		}
		defer func() { _ = from.Close() }()
		err = save(from, file, sum)
		if errors.As(err, new(*fs.PathError)) {
			return noCache(err)
		}
		return err
	})
}

// protected says whether nobody on the way can change a file together with its checksum.
func protected(u *url.URL) bool {
	local := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
	return u.Scheme == "https" && u.Host != "" || u.Scheme == "http" && local
}

func (k *Kubernetes) open(
	ctx context.Context, address *url.URL, patience time.Duration, arrived func(read, total int64),
) (*fetch.Source, error) {
	dialer := &net.Dialer{Timeout: connectTimeout}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext,
		TLSHandshakeTimeout: connectTimeout, DisableKeepAlives: true}
	options := fetch.Options{Progress: arrived, Notice: k.Notice, Patience: patience, FirstByte: time.Minute, Knocks: 2}
	from, err := fetch.Open(ctx, address.String(), &http.Client{Transport: trace.HTTP("download", transport)}, options)
	if errors.As(err, new(*format.Refusal)) {
		return nil, fmt.Errorf("%s sent a web page instead of the file", fetch.Shown(address.String()))
	}
	return from, err
}

var checksums = regexp.MustCompile(`^[0-9a-f]{64}\b`)

func (k *Kubernetes) checksum(ctx context.Context, address *url.URL, patience time.Duration) (string, error) {
	from, err := k.open(ctx, address, patience, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = from.Close() }()
	text, err := io.ReadAll(io.LimitReader(from, 1024))
	if err == nil && !checksums.Match(text) {
		err = fmt.Errorf("%s is not a checksum", from.Name())
	}
	return string(checksums.Find(text)), err
}

// save gives a program its name, and the right to run, only if it has the checksum.
func save(from *fetch.Source, file, sum string) error {
	part, err := os.Create(file + ".part")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(part.Name()) }() // it is gone if all went well
	_, err = io.Copy(part, io.LimitReader(from, largest))
	if err = errors.Join(err, part.Close()); err != nil {
		return err
	}
	if has := sumOf(part.Name()); has != sum {
		return outcome.Refuse(from.Name()+" does not have its published checksum, so it was deleted", "its SHA-256 is "+has+", not "+sum,
			"run the command again; if this happens again, name another mirror in "+Variable)
	}
	if err := os.Chmod(part.Name(), 0o755); err != nil {
		return err
	}
	return os.Rename(part.Name(), file)
}

// sumOf is empty for a file that cannot be read.
func sumOf(file string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return ""
	}
	return hex.EncodeToString(h.Sum(nil))
}
