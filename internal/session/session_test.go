package session_test

import (
	"fmt"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

func TestOnlyASessionThatWritesCanCreateTheBucket(t *testing.T) {
	withFile(t, func(w world) {
		for _, c := range []struct{ writes, dryRun, want bool }{{false, false, false}, {true, true, false}, {true, false, true}} {
			bucket, err := w.Open(func(config *session.Config) {
				config.Writes = c.writes
				config.DryRun = c.dryRun
			}).Store()
			w.Must(err)

			w.wantBool(fmt.Sprintf("%+v creates it", c), bucket.Ensure(w.Context()) == nil, c.want)
		}
	})
}

func TestAFolderWithoutAFileIsRefused(t *testing.T) {
	for _, inCluster := range []bool{false, true} {
		if _, err := session.Open(session.Config{Path: t.TempDir(), InCluster: inCluster}); outcome.CodeOf(err) != outcome.Refused {
			t.Errorf("in the cluster: %t: want a refusal, got %v", inCluster, err)
		}
	}
}

func TestWarningsAppearOnceAndDetailsCanBeLeftOut(t *testing.T) {
	for want, detail := range map[string]func(string){"a\nb\ndetail": nil, "a\nb": func(string) {}} {
		user := &estatetest.User{}
		s := session.New(nil, session.Config{Notice: user.Notice, Detail: detail})
		s.Warn([]string{"a", "b", "a"})
		s.Detail("detail")

		if got := user.Heard(); got != want {
			t.Errorf("the notices are %q, want %q", got, want)
		}
	}
}
