package addons

import (
	"cmp"
	"context"
	"errors"
	"reflect"

	"bastide/internal/addons/cache"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// CustomResourceDefinitions are most of the bytes of a plan, and seldom change. So the cache records each version
// of one that matched the file, and the next plan reads only its metadata.

// errNotKept keeps a result out of the cache.
var errNotKept = errors.New("it is not as the file says")

// lookCached compares an object with the cluster, as look does. It does not download a CustomResourceDefinition whose
// version is known to match the file.
func lookCached(ctx context.Context, api *kube.Client, c *cache.Cache, o *kube.Object) (s seen, err error) {
	if _, is := object.Defines(o); !is || c == nil {
		return look(ctx, api, o)
	}
	version, err := api.VersionOf(ctx, o)
	if err != nil || version == "" {
		return seen{}, err
	}
	fine := seen{exists: true}
	s = fine
	_, err = memoized(c, func() (bool, error) {
		have, err := api.Find(ctx, o)
		if err != nil || have == nil {
			s = seen{}
			return false, cmp.Or(err, errNotKept)
		}
		if s, err = judge(ctx, api, o, have); err == nil && (kube.Version(have) != version || !reflect.DeepEqual(s, fine)) {
			err = errNotKept
		}
		return true, err
	}, "definition", version, o.Object)
	if errors.Is(err, errNotKept) {
		err = nil
	}
	return s, err
}
