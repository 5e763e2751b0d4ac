package alert

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"syscall"
	"time"

	"bastide/internal/outcome/trace"
)

// client follows no redirect, which would carry the alerts and the address to another place.
var client = &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

// maxAnswer is enough for thousands of open alerts.
const maxAnswer = 8 << 20

// receiver is an address that is never shown.
type receiver struct {
	kind, agent string
	chat        Chat
	url         *url.URL // a user and a password in it become basic authentication
	patience    time.Duration
	sleep       func(context.Context, time.Duration)
}

// payload is what some receiver takes.
type payload interface {
	Message | []Item | slackBody | discordBody | teamsBody | googleChatBody
}

// post sends JSON, and does not read the answer.
func post[T payload](ctx context.Context, r receiver, content T) error {
	body, err := json.Marshal(content)
	if err == nil {
		_, _, err = r.call(ctx, http.MethodPost, body, 0)
	}
	return err
}

// callOnce returns at most so many bytes of the answer, and the time by the receiver's clock if it tells it.
func (r receiver) callOnce(
	ctx context.Context, method string, body []byte, most int64,
) (answer []byte, date time.Time, err error) {
	began := time.Now()
	status := ""
	defer func() {
		if err != nil {
			status = err.Error()
		}
		trace.Call(ctx, began, r.kind, method, status)
	}()
	limited, cancel := context.WithTimeout(ctx, r.patience)
	defer cancel()
	req, err := http.NewRequestWithContext(limited, method, r.url.String(), bytes.NewReader(body))
	if err != nil {
		return nil, date, errors.New("its address is not valid")
	}
	req.Header.Set("User-Agent", r.agent)
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, date, r.unanswered(err)
	}
	defer func() { _ = res.Body.Close() }()
	date, _ = http.ParseTime(res.Header.Get("Date"))
	status = fmt.Sprintf("%d %s", res.StatusCode, http.StatusText(res.StatusCode))
	switch res.StatusCode / 100 {
	case 2:
	case 3:
		return nil, date, errors.New("it answered " + status + ", and bastide follows no redirect")
	default:
		return nil, date, refusal(res, date, errors.New("it answered "+status))
	}
	if answer, err = io.ReadAll(io.LimitReader(res.Body, most)); err != nil {
		return nil, date, r.unanswered(err)
	}
	return answer, date, nil
}

// unanswered says why in its own words, because Go's errors repeat the address.
func (r receiver) unanswered(err error) error {
	var name *net.DNSError
	var certificate *tls.CertificateVerificationError
	var system syscall.Errno
	switch {
	case errors.Is(err, context.Canceled):
		return context.Canceled
	case errors.Is(err, context.DeadlineExceeded):
		return temporary{error: fmt.Errorf("it did not answer within %s", r.patience)}
	case errors.As(err, &name):
		return temporary{error: errors.New("its host name could not be resolved")}
	case errors.As(err, &certificate):
		return errors.New("its certificate is expired, for another name, or of an authority that this machine does not trust")
	case errors.Is(err, http.ErrSchemeMismatch):
		return errors.New("it speaks HTTP, not HTTPS")
	case errors.As(err, &system):
		return temporary{error: system}
	}
	return temporary{error: errors.New("it sent no valid answer")}
}
