package profile

import (
	"sync"

	"bastide/internal/kube"
)

type decoded struct {
	text    string
	objects []*kube.Object
}

// lastDecoded has an entry for each profile, because a run renders the same text several times.
var lastDecoded sync.Map

// decodeOnce returns the objects in the text of a profile. The caller may change them.
func decodeOnce(profile, text string) (objects []*kube.Object, _ error) {
	stored, _ := lastDecoded.Load(profile)
	last, _ := stored.(decoded)
	if last.text != text {
		shared, err := kube.Decode([]byte(text))
		if err != nil {
			return nil, err
		}

		last = decoded{text, shared}
		lastDecoded.Store(profile, last)
	}

	for _, o := range last.objects {
		objects = append(objects, o.DeepCopy())
	}
	return objects, nil
}
