package vault

import (
	"testing"
	"time"
)

// Field report 63: an admin's credentials expire after a year. Their end is known without any node,
// and new ones come from the same bundle.
func TestExpiryOfCredentials(t *testing.T) {
	now := time.Now().Truncate(time.Second)
	ours, err := Generate("v1.14.1", now)
	if err != nil {
		t.Fatal(err)
	}
	other, err := Generate("v1.14.1", now)
	if err != nil {
		t.Fatal(err)
	}
	for name, write := range map[string]func(at time.Time) ([]byte, error){
		"kubeconfig":  func(at time.Time) ([]byte, error) { return ours.Kubeconfig("c", "https://a", at, 48*time.Hour) },
		"talosconfig": func(at time.Time) ([]byte, error) { return ours.Talosconfig("c", []string{"a"}, nil, at, 48*time.Hour) },
	} {
		for _, at := range []time.Time{now, now.Add(-72 * time.Hour)} { // the second has expired
			file, err := write(at)
			if err != nil {
				t.Fatal(err)
			}
			if got := ours.Expiry(file); !got.Equal(at.Add(48 * time.Hour)) {
				t.Errorf("%s of %s: expires %s", name, at, got)
			}
			if got := other.Expiry(file); !got.IsZero() {
				t.Errorf("%s of another cluster: expires %s", name, got)
			}
		}
	}
	forADay, err := ours.Kubeconfig("c", "https://a", now, 24*time.Hour)
	if err != nil || !ours.Expiry(forADay).IsZero() {
		t.Errorf("a kubeconfig for a day is due for renewal (%v)", err)
	}
	for _, file := range []string{"", "a: [", "crt: 1", "crt: bm8=", "- {client-certificate-data: '%'}"} {
		if got := ours.Expiry([]byte(file)); !got.IsZero() {
			t.Errorf("%q expires %s", file, got)
		}
	}
	if ca, etcd := ours.Expires(); ca.Before(now.AddDate(9, 0, 0)) || etcd.Before(now.AddDate(9, 0, 0)) {
		t.Errorf("the authorities expire %s and %s", ca, etcd)
	}
}
