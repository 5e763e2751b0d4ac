package repository

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// volumeRules are what only kube/reclaim may do. Each has an example, so that a pattern cannot go blind.
var volumeRules = []struct {
	what, pattern, example string
	alsoIn                 []string
}{
	{what: "writes the reclaim policy",
		pattern: `PersistentVolumeReclaimPolicy(:|(, [\w.]+)* = )|persistentVolumeReclaimPolicy`,
		example: `v.Spec.PersistentVolumeReclaimPolicy = policy`},
	{what: "defines an annotation of volumes",
		pattern: `"bastide/(replace[ds]|stands-for|retained-for|swap|policy-when-bound|deleted-claim|kept-since|` +
			`keep-for|tenant-storage|discard)"`,
		example: `const mark = "bastide/replaces"`},
	{what: "writes an annotation of volumes",
		pattern: `(SetMetaDataAnnotation|delete)\(.*reclaim\.\w+Annotation|\[reclaim\.\w+Annotation\] = `,
		example: `delete(v.Annotations, reclaim.SwapAnnotation)`},
	{what: "spells the name of the driver", pattern: `"csi\.scaleway\.com`, example: `d.Name == "csi.scaleway.com"`},

	// A rehearsal looks at the cluster as a user does, and may not import kube.
	{what: "uses a raw handle", pattern: `\.VolumeHandle\b|VolumeHandle:|[".]volumeHandle"`,
		example: `id := v.Spec.CSI.VolumeHandle`, alsoIn: []string{"internal/rehearsal"}},

	// The cloud layer may not import kube either, and takes ZONE/ID as the address of any resource.
	{what: "parses a handle",
		pattern: `(path\.(Base|Dir|Split)|strings\.(Cut|Split\w*|HasPrefix))\((string\()?[\w.\[\]]*([hH]andle[,)]|HandleOf)`,
		example: `path.Base(string(u.Handle))`, alsoIn: []string{"internal/rehearsal", "internal/scaleway"}},
}

func TestOnlyReclaimKnowsTheStateOfAVolume(t *testing.T) {
	t.Chdir(root)
	finalizer := regexp.MustCompile(`Finalizer += "bastide/swap"`) // of claims; it only has the name of the annotation

	sources := map[string]string{}
	err := filepath.WalkDir("internal", func(file string, _ fs.DirEntry, err error) error {
		if file == "internal/kube/reclaim" || file == "internal/sim" {
			return fs.SkipDir
		}
		if strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") {
			sources[file] = finalizer.ReplaceAllString(read(t, file), "")
		}
		return err
	})
	if err != nil || len(sources) == 0 {
		t.Fatalf("the search found no source: %v", err)
	}

	for _, rule := range volumeRules {
		pattern := regexp.MustCompile(rule.pattern)
		if !pattern.MatchString(rule.example) {
			t.Errorf("the search misses %s, which %s", rule.example, rule.what)
		}

		for file, text := range sources {
			if found := pattern.FindString(text); found != "" && !slices.Contains(rule.alsoIn, filepath.Dir(file)) {
				t.Errorf("%s %s (%s); leave that to kube/reclaim", file, rule.what, found)
			}
		}
	}
}
