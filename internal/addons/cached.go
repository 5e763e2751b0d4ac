package addons

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"bastide/internal/addons/cache"
	"bastide/internal/addons/chart"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// cacheOf is the cache of an environment. Its key comes from the secrets bundle, so without that there is none.
func cacheOf(e *estate.Estate, f profile.Facts) *cache.Cache {
	if f.Derived == nil {
		return nil
	}
	return cache.Open(filepath.Join(e.Dir, ".bastide", "cache"), f.Derived("cache of add-ons").Reveal())
}

// results holds what this process has computed, by the digest of the input, because a run asks for the same result
// many times.
var results sync.Map

// memoized returns the result of compute for an input, from this process's memory or from the cache if either has it.
// All callers share the result, so they must not change it.
func memoized[T any](c *cache.Cache, compute func() (T, error), input ...any) (result T, err error) {
	sum := sha256.New()
	if err := json.NewEncoder(sum).Encode(input); err != nil {
		return result, err
	}
	key := string(sum.Sum(nil))
	if done, has := results.Load(key); has {
		return done.(T), nil
	}
	if result, err = cache.Get(c, key, compute); err == nil {
		results.Store(key, result)
	}
	return result, err
}

// chartDigest returns a digest of all files of a chart. It does not unpack a downloaded one.
func chartDigest(e *estate.Estate, c estate.Chart) (string, error) {
	if c.Path == "" {
		return source.Digest(e, source.Of(c))
	}
	loaded, err := load(e, c)
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	for _, f := range loaded.Raw {
		_, _ = fmt.Fprintf(sum, "%q %d\n%s", f.Name, len(f.Data), f.Data) // a hash does not fail
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

// render renders a chart, or takes the result from the cache. content is the chart's digest. The caller must not
// change the objects.
func render(
	e *estate.Estate, f profile.Facts, c estate.Chart, content string, r chart.Release,
) (*chart.Rendered, error) {
	files, err := outlinesOf(e, c)
	if err != nil {
		return nil, err
	}
	return memoized(cacheOf(e, f), func() (*chart.Rendered, error) {
		loaded, err := load(e, c)
		if err != nil {
			return nil, err
		}
		done, err := chart.Render(loaded, r, files...)
		if err != nil {
			return nil, err
		}
		if now, err := chartDigest(e, c); err != nil || now != content {
			return nil,
				outcome.CannotTell("the chart "+r.Name+" changed while it was read", "", "run the command again").Because(err)
		}
		all := slices.Concat(done.Objects, chart.ObjectsOf(done.Hooks))
		err = check("the chart "+r.Name, all)
		for _, o := range all { // before rollouts share them
			encode(o)
		}
		for _, o := range done.Objects {
			lasting(o)
		}
		return done, err
	}, "chart", content, r, files)
}

// longManifest is the size from which decoding a manifest takes longer than reading its objects from the cache.
const longManifest = 32 << 10

// manifestObjects decodes a manifest. The objects of a long one come from the cache, as copies.
func manifestObjects(e *estate.Estate, f profile.Facts, file string, text []byte) ([]*kube.Object, error) {
	if len(text) < longManifest {
		return decodeManifest(e, file, text)
	}
	shared, err := memoized(cacheOf(e, f), func() ([]*kube.Object, error) { return decodeManifest(e, file, text) },
		"manifest", digestOfManifest(file, text), e.Kubernetes.Version)
	objects := make([]*kube.Object, len(shared))
	for i, o := range shared {
		objects[i] = o.DeepCopy()
	}
	return objects, err
}

type hashedManifest struct {
	text   []byte
	digest [sha256.Size]byte
}

// lastManifests has an entry for each file, because comparing a megabyte is much faster than hashing it again.
var lastManifests sync.Map

func digestOfManifest(file string, text []byte) [sha256.Size]byte {
	stored, _ := lastManifests.Load(file)
	last, _ := stored.(hashedManifest)
	if !bytes.Equal(last.text, text) {
		last = hashedManifest{text, sha256.Sum256(text)}
		lastManifests.Store(file, last)
	}
	return last.digest
}
