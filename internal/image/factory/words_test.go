package factory

import (
	"context"
	"net/url"
	"testing"
)

// An error has the address only once, and describes a time-out in plain words. The
// command's own time limit has another message.
func TestAReasonInWords(t *testing.T) {
	late := &url.Error{Op: "Get", URL: "https://factory.example/versions", Err: context.DeadlineExceeded}
	if got := inWords(t.Context(), late); got.Error() != "no answer within 30s" {
		t.Error(got)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if got := inWords(over, late); got != context.DeadlineExceeded { // exactly this one
		t.Error(got)
	}
}
