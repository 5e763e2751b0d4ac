package addons

import (
	"regexp"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// marked is an object as it is applied. New ones get the annotation.
func marked(o, have *kube.Object) *kube.Object {
	if have != nil && !object.IsManaged(have) {
		return o
	}
	out := o.DeepCopy()
	annotations := out.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[object.Managed] = "yes"
	if have != nil && !object.IsDeletable(have) {
		annotations[object.Managed] = object.OnlyFields
	}
	out.SetAnnotations(annotations)
	return out
}

// overrides says whether bastide may set fields that others set too: of an object that it
// manages, or applied before.
func overrides(have *kube.Object) bool {
	return have != nil && (object.IsManaged(have) || appliedBefore(have) || isOfCustomer(have))
}

func appliedBefore(have *kube.Object) bool { return object.AppliedBy(have, kube.Manager) }

// Parts of the API server's answers that only have names. What follows them is in the words of another program.
var (
	denial = regexp.MustCompile(
		`admission webhook "[^"]*" denied the request|ValidatingAdmissionPolicy '[^']*' with binding '[^']*' denied request`)
	noAnswer = regexp.MustCompile(`failed calling webhook "[^"]*"(: failed to call webhook: Post "[^"]*": [^\n]*)?`)
)

// why is the reason of the API server. Of a Secret, it leaves out what could quote a value.
func why(o *kube.Object, err error) string {
	told := kube.Answer(err)
	if told == nil || o.GetKind() != "Secret" {
		return kube.Why(err)
	}
	const hidden = "; the rest of the answer could show the secret"
	switch {
	case denial.MatchString(told.Message):
		return denial.FindString(told.Message) + hidden
	case noAnswer.MatchString(told.Message):
		return noAnswer.FindString(told.Message)
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err), apierrors.IsUnauthorized(err), apierrors.IsConflict(err),
		apierrors.IsTimeout(err),
		apierrors.IsTooManyRequests(err), apierrors.IsServiceUnavailable(err), apierrors.IsRequestEntityTooLargeError(err),
		strings.HasPrefix(told.Message, "etcdserver: "):
		return secretsOf(o).From(told.Message)
	case apierrors.IsInvalid(err) && told.Details != nil:
		var fields []string
		for _, c := range told.Details.Causes {
			problem := field.ErrorType(c.Type).String()
			if cannotChange.MatchString(c.Message) {
				problem = "field is immutable"
			}
			fields = append(fields, c.Field+": "+problem)
		}
		return "it is not valid: " + strings.Join(fields, ", ") + hidden
	}
	return "the API server does not accept it" + hidden
}
