package addons

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// addContents gives each add-on that changes a digest for the plan's ID, and says what a new one starts.
//
// The digest has a key from the secrets bundle, so it covers masked values, and yet confirms no guess of one. The first
// plan of an estate may have no bundle. Its digests leave masked values out, and so the built-in add-ons, which depend
// on resources that do not exist yet.
func (l *Layer) addContents(all []addOn, hasCluster bool, out *plan.Live) error {
	out.Stakes = maps.Collect(maps.All(out.Stakes))
	for _, a := range all {
		id := blueprint.ID(blueprint.KindAddOn, a.name)
		o, exists := out.Steps[id]
		stake := out.Stakes[id]
		if !exists {
			stake.Detail = a.installation(hasCluster)
		}

		var err error
		switch same := o.Spec == (blueprint.AddOn{Objects: len(a.objects)}); {
		case l.Reader, a.missing != nil, same && len(o.Detail.Of(plan.NotYetRead)) == 0:
		case hasCluster:
			stake.Content, err = a.content()
		case a.application:
			stake.Content, err = a.maskedDigest()
		}
		if err != nil {
			return err
		}
		out.Stakes[id] = stake
	}
	return nil
}

// contentDigest returns an HMAC of all that an add-on applies. An API key for reviews cannot read the cluster's keys,
// so an add-on with such a key counts only with what the file adds to it.
func (a addOn) contentDigest(e *estate.Estate, f profile.Facts) (string, error) {
	var key []byte
	if f.Derived != nil {
		key = []byte(f.Derived("approvals").Reveal())
	}
	digest := hmac.New(sha256.New, key)
	out := json.NewEncoder(digest)

	_, hasKey := e.KeySecrets()[a.name]
	err := out.Encode(e.OwnValues(a.name))
	for _, o := range slices.Concat(a.objects, chart.ObjectsOf(a.hooks)) {
		if hasKey {
			digest.Write([]byte(object.Text(o, "data", "files"))) // the maintenance pod's digest of the file
		} else {
			err = errors.Join(err, out.Encode(o.Object))
		}
	}
	return hex.EncodeToString(digest.Sum(nil)), err
}

// installation returns the hooks of a new add-on, and its objects that are not harmless. In a new cluster, nothing runs
// that they could harm.
func (a addOn) installation(hasCluster bool) plan.Lines {
	lines := hooks.Progress{Due: hooks.Install}.Lines(a.chart())
	if !hasCluster {
		for i := range lines {
			lines[i].Effects = 0
		}
		return lines
	}
	for _, o := range a.objects {
		if line := a.creation(o); line.Effects != 0 {
			lines.Add(line)
		}
	}
	return lines
}

func (a addOn) maskedDigest() (string, error) {
	digest := sha256.New()
	for _, o := range slices.Concat(a.objects, chart.ObjectsOf(a.hooks)) {
		if err := json.NewEncoder(digest).Encode(onlyHarmless(o, nil).Object); err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(digest.Sum(nil)), nil
}
