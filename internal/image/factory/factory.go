// Package factory asks the Image Factory for Talos versions, their system extensions, and
// schematics. The image pipeline downloads the images.
package factory

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/trace"
)

// Variable is the environment variable for another Image Factory.
const Variable = "BASTIDE_FACTORY_URL"

const public = "https://factory.talos.dev"

type Options struct {
	// LookupEnv reads the environment.
	LookupEnv func(string) (string, bool)
	UserAgent string
	Client    *http.Client // nil means a plain one
	// Patience is how long a temporary failure is repeated; 1 minute by default.
	Patience time.Duration
	// Notice gets a message when a call is repeated; may be nil.
	Notice func(string)
}

// Factory is an Image Factory. It is safe for concurrent use.
type Factory struct {
	base string
	from string // the variable that names it; empty for the public one
	o    Options
}

// New makes no call.
func New(o Options) (*Factory, error) {
	f := &Factory{base: public, o: o}
	if o.Client == nil {
		f.o.Client = &http.Client{Transport: trace.HTTP("factory", nil)}
	}
	if o.Patience == 0 {
		f.o.Patience = time.Minute
	}
	text, _ := o.LookupEnv(Variable)
	if text == "" {
		return f, nil
	}
	u, err := url.Parse(strings.TrimRight(text, "/"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.User != nil {
		return nil, outcome.Refuse("the Image Factory cannot be reached", fmt.Sprintf("%s is not a valid address", text),
			"correct "+Variable+" or unset it")
	}
	f.base, f.from = u.String(), Variable
	return f, nil
}

// Image is the address of the disk image for a file's schematic.
func (f *Factory) Image(t estate.Talos) string {
	return fmt.Sprintf("%s/image/%s/%s/metal-%s.%s", f.base, t.SchematicID(), t.Version, cmp.Or(t.Arch, "amd64"), t.Image.Source)
}

// Register posts the file's schematic, so that the Factory can build its images. It
// compares the Factory's id with the computed one, because the machine configurations
// install that.
func (f *Factory) Register(ctx context.Context, t estate.Talos) error {
	what := "the schematic of talos.extensions and talos.kernelArgs cannot be used"
	text, err := f.call(ctx, http.MethodPost, "/schematics", t.Schematic())
	if err != nil {
		return f.explain(what, err)
	}
	var answer struct {
		ID string `json:"id"`
	}
	if err := json.Unmarshal(text, &answer); err != nil || answer.ID == "" {
		return f.explain(what, errNonsense)
	}
	if want := t.SchematicID(); answer.ID != want {
		return outcome.Refuse(what, fmt.Sprintf("%s computes the ID %s, and bastide computes %s", f.base, answer.ID, want),
			"use a newer bastide, or name a snapshot in talos.snapshot")
	}
	return nil
}

// answerError is an answer other than success.
type answerError struct {
	status int
	text   string
}

func (e *answerError) Error() string {
	text := fmt.Sprintf("it answered %d %s", e.status, http.StatusText(e.status))
	if e.text != "" {
		text += ": " + e.text
	}
	return text
}

var errNonsense = errors.New("it sent no valid answer; something else may be listening at that address")

func missing(err error) bool {
	var a *answerError
	return errors.As(err, &a) && a.status == http.StatusNotFound
}

// explain turns a call's error into one for the user.
func (f *Factory) explain(what string, err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	var a *answerError
	if errors.As(err, &a) && a.status >= 400 && a.status < 500 && a.status != http.StatusTooManyRequests {
		return outcome.Refuse(what, fmt.Sprintf("the Image Factory %s refuses it: %s", f.base, a), "correct it in the file").Because(err)
	}
	where := "make sure that you can reach it from here"
	if f.from != "" {
		where = "check " + f.from
	}
	return outcome.CannotTell(what, fmt.Sprintf("could not ask the Image Factory %s: %v", f.base, err),
		advice.Sayf("%s, or build the image from a file that you downloaded elsewhere: %s",
			where, advice.Bastide("image", "build", advice.Env, "--from", "FILE"))).Because(err)
}

// attempt is the time limit of one call.
const attempt = 30 * time.Second

// most is the size limit of an answer in bytes. The longest list has 50 kB.
const most = 8 << 20

// call repeats temporary failures. All calls can be repeated, because a schematic's id
// comes from its content.
func (f *Factory) call(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	deadline := time.Now().Add(f.o.Patience)
	for n := 1; ; n++ {
		text, err := f.once(ctx, method, path, body)
		var a *answerError
		settled := noServer(err) || errors.As(err, &a) && a.status < 500 && a.status != http.StatusTooManyRequests
		wait := time.Duration(rand.Int64N(int64(min(5*time.Second, 200*time.Millisecond<<min(n, 10)))))
		if err == nil || settled || ctx.Err() != nil || time.Now().Add(wait).After(deadline) {
			return text, err
		}
		if n == 1 && f.o.Notice != nil {
			f.o.Notice(fmt.Sprintf("the Image Factory %s: %v; trying again until %s", f.base, err, outcome.Time(deadline)))
		}
		t := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			t.Stop()
			return nil, ctx.Err()
		case <-t.C:
		}
	}
}

// noServer says that there is no server at the address, so a repetition is useless.
func noServer(err error) bool {
	var dial *net.OpError
	return errors.As(err, &dial) && dial.Op == "dial" && !dial.Timeout()
}

func (f *Factory) once(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	given := ctx
	ctx, cancel := context.WithTimeout(ctx, attempt)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, f.base+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if method == http.MethodPost {
		req.Header.Set("Content-Type", "application/yaml")
	}
	req.Header.Set("User-Agent", f.o.UserAgent)
	res, err := f.o.Client.Do(req)
	if err != nil {
		return nil, inWords(given, err)
	}
	defer func() { _ = res.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(res.Body, most))
	if err != nil {
		return nil, inWords(given, err)
	}
	if res.StatusCode >= 300 {
		return nil, &answerError{res.StatusCode, firstLine(text, res.Header.Get("Content-Type"))}
	}
	return text, nil
}

// inWords removes the address from an error, because the message has it already, and
// describes a time-out. given is the command's own context.
func inWords(given context.Context, err error) error {
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err
	}
	if errors.Is(err, context.DeadlineExceeded) && given.Err() == nil {
		return fmt.Errorf("no answer within %s", attempt)
	}
	return err
}

// firstLine is an answer's first line, unless it is a proxy's page.
func firstLine(text []byte, kind string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	if strings.Contains(kind, "html") || strings.HasPrefix(line, "<") {
		return "a page of HTML"
	}
	if len(line) > 200 {
		line = line[:200] + "…"
	}
	return line
}
