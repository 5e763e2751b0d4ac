package objects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/transfer"
	"bastide/internal/scaleway/api"

	"github.com/minio/minio-go/v7"
)

// Code is the code of an answer of object storage, such as NoSuchBucket;
// "" when an error is none. It is object storage's own word: pages of others
// were sorted out before.
func Code(err error) string {
	var r minio.ErrorResponse
	if errors.As(err, &r) {
		return r.Code
	}
	return ""
}

// CannotTell reports that object storage could not be read, so that nothing may
// be concluded; what explains itself, and an interruption, pass unchanged.
func (o *Storage) CannotTell(what string, err error) error {
	if passes(err) {
		return err
	}
	why, do := o.explain(err, api.ReadAgain)
	_, afterChange := o.explain(err, api.Again)
	return api.AfterChange(outcome.CannotTell(what, why, do).Because(o.markMissingRight(err)), advice.Say(afterChange))
}

// Refused says that object storage refused a call for good, with a status
// of 4xx.
func Refused(err error) bool {
	var r minio.ErrorResponse
	return errors.As(err, &r) && r.StatusCode/100 == 4
}

// Failed reports a change in object storage that did not work.
func (o *Storage) Failed(what string, err error) error { return o.failed(what, err, api.Again) }

// Abandoned is Failed for a change that the next run does not continue, but begins again.
func (o *Storage) Abandoned(what string, err error) error {
	return o.failed(what, err, "run the command again")
}

func (o *Storage) failed(what string, err error, again string) error {
	if passes(err) {
		return err
	}
	why, do := o.explain(err, again)
	return outcome.Fail(what, why, do).Because(o.markMissingRight(err))
}

func passes(err error) bool {
	var told *outcome.Error
	return errors.As(err, &told) || errors.Is(err, context.Canceled)
}

// explain turns an error into the reason and what to do. again is api.Again or api.ReadAgain.
func (o *Storage) explain(err error, again string) (why, do string) {
	var (
		nobody *api.UnreachableError
		lost   *api.LostError
		denied *deniedError
		answer minio.ErrorResponse
	)
	switch {
	case errors.As(err, &nobody):
		return nobody.Error(), "check the network and " + o.where()
	case errors.Is(err, context.DeadlineExceeded):
		return err.Error(), "give it more time with --timeout, or " + again
	case errors.As(err, &lost) && transfer.Stalled(err):
		return lost.Err.Error(), "check this machine's network, then " + again
	case errors.As(err, &lost):
		return lost.Error(), again
	case errors.As(err, &denied) && o.Project != "":
		return fmt.Sprintf("object storage answered %d %s: %s, so %s lacks the permission set %s in the project %s, "+
				"or a bucket policy excludes it",
				denied.answer.StatusCode, denied.answer.Code, strings.TrimSuffix(denied.answer.Message, "."), o.access, denied.right, o.Project),
			denied.remedy()
	case errors.As(err, &answer):
		return o.refused(answer, again)
	}
	return err.Error(), again
}

func (o *Storage) refused(r minio.ErrorResponse, again string) (why, do string) {
	if o.Project == "" {
		return o.refusedElsewhere(r, again)
	}
	why = fmt.Sprintf("object storage answered %d %s: %s", r.StatusCode, r.Code, strings.TrimSuffix(r.Message, "."))
	switch r.Code {
	case "InvalidAccessKeyId", "SignatureDoesNotMatch":
		return why + ", so it does not accept " + o.access.String(), fmt.Sprintf("set %s to a valid key",
			cmp.Or(o.access.From, "SCW_ACCESS_KEY and SCW_SECRET_KEY"))
	case "RequestTimeTooSkewed":
		return why, "correct this machine's clock; signatures are valid for 15 minutes"
	}
	if r.StatusCode == http.StatusNotImplemented {
		return why, "the store does not have this call; check " + o.where()
	}
	if r.StatusCode == http.StatusTooManyRequests || r.StatusCode >= 500 {
		return why, again
	}
	return why, "check in the Scaleway console what is wrong; then run the command again"
}

// where names the setting of the endpoint.
func (o *Storage) where() string {
	if o.access.Endpoint == "" {
		return "that nothing between here and Scaleway, such as a proxy, is in the way"
	}
	return "object storage's address in " + o.access.Endpoint
}

// Is says whether an error of object storage has one of the codes.
func Is(err error, codes ...string) bool {
	return err != nil && slices.Contains(codes, Code(err))
}
