package podimage

import "testing"

func TestOrderOfBuilds(t *testing.T) {
	const may, june = " (aaaaaaaaaaaa, 2026-05-01T10:00:00Z)", " (bbbbbbbbbbbb, 2026-06-01T10:00:00Z)"
	// The builds of a row replace those of earlier rows, and not each other.
	for _, rows := range [][][]string{
		{{"unknown", "my (own) build"}, {"v1.9.0-rc.1"}, {"v1.9.0", "v1.9.0" + may, "v1.9.0-dirty" + may}, {"v1.10.0" + june}, {"v2.0.0"}},
		{{"unknown"}, {"v1.9.0" + may, "aaaaaaa" + may}, {"unknown" + june, "v1.9.0-3-gbbbbbbb" + june}},
		{{"unknown", "0.9.0-dev"}, {"aaaaaaa" + may, "0.9.0-dev+aaaaaaaa" + may}, {"0.9.0-dev+bbbbbbbb-dirty" + june}},
		{{"0.9.0-dev"}, {"v0.9.0"}},
		{{"v1.9.0", "v1.9.0-3-gbbbbbbb-dirty" + june, "unknown" + june}},
	} {
		rank := map[Build]int{}
		for i, row := range rows {
			for _, text := range row {
				rank[ParseBuild(text)] = i
				if back := ParseBuild(text).String(); back != text {
					t.Errorf("%q reads back as %q", text, back)
				}
			}
		}
		for a := range rank {
			for b := range rank {
				if a.Newer(b) != (rank[a] > rank[b]) {
					t.Errorf("%s is newer than %s: %v", a, b, a.Newer(b))
				}
			}
		}
	}
}

func TestOwnTakesTheUserAgent(t *testing.T) {
	if b := Own("bastide/v1.2.3"); b.version != "v1.2.3" {
		t.Errorf("the build is %s", b)
	}
}
