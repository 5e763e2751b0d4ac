package factory

import "testing"

func TestInstallersComeFromTheFactoryThatNodesReach(t *testing.T) {
	for address, want := range map[string]string{
		"": "", "https://factory.talos.dev/": "",
		"https://factory.example.org/": "factory.example.org", "https://factory.example.org:8443": "factory.example.org:8443",
		"http://factory.example.org": "", "https://cache.example.org/factory": "", "https://localhost:8443": "", "https://127.0.0.1:8443": "",
	} {
		f, err := New(Options{LookupEnv: func(string) (string, bool) { return address, true }})
		if err != nil {
			t.Fatal(err)
		}
		if got := f.Registry(); got != want {
			t.Errorf("%q: installers come from %q, want %q", address, got, want)
		}
	}
}
