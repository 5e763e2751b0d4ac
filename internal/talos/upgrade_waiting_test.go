package talos

import "testing"

func TestEarlierKubernetesIsOnlyForALaterMinorVersion(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	for file, want := range map[string]string{"1.37.1": "1.36.3", "1.36.3": "", "1.36.8": "", "1.35.2": ""} {
		s.estate.Kubernetes.Version = file
		next := s.rerun()
		if _, err := next.observe(); err != nil {
			t.Fatal(err)
		}
		if got := next.cluster.EarlierKubernetes(); got != want {
			t.Errorf("with %s in the file: got %q, want %q", file, got, want)
		}
	}
}
