package addons

import (
	"errors"
	"io"
	"net"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// adviceAfter says what to do about the last error of an object. It blames the add-on only if Kubernetes has rejected
// the object. again says how to retry.
func adviceAfter(err error, again advice.Advice) advice.Advice {
	if refusal, is := errors.AsType[*advisedRefusal](err); is {
		return refusal.remedy
	}

	_, unknownKind := errors.AsType[*kube.NoKindError](err)
	switch {
	case unknownKind:
		return advice.Sayf("correct its kind and apiVersion, or add the program that brings its "+
			"CustomResourceDefinition to addons; then %s", again)
	case object.NoWebhook(err):
		return advice.Sayf("make sure that the pods of that webhook are running, then %s", again)
	case final(err), apierrors.IsRequestEntityTooLargeError(err):
		return advice.Sayf("correct the add-on, then %s", again)
	case apiUnavailable(err):
		return advice.Sayf("the Kubernetes API was unreachable or too busy, so %s; if that fails too, check the "+
			"control plane with `%s`", again, advice.Bastide("status", advice.Env))
	}
	return advice.Sayf("fix that cause, or wait if it is temporary; then %s", again)
}

// apiUnavailable reports whether a request has failed because of the connection or the API server's load.
func apiUnavailable(err error) bool {
	_, ofNetwork := errors.AsType[net.Error](err)
	broken := ofNetwork || errors.Is(err, io.ErrUnexpectedEOF)
	slow := apierrors.IsTimeout(err) || apierrors.IsServerTimeout(err) || apierrors.IsTooManyRequests(err)
	starting := apierrors.IsServiceUnavailable(err) || kube.AdmissionIsStarting(err)

	return broken || slow || starting
}
