package estate

import (
	"strings"
	"testing"
)

func TestAdmitCaller(t *testing.T) {
	for _, c := range []struct{ file, at, value, refused string }{
		{"minimal", "admin.cidrs", "(removed)", ""},
		{"public", "admin.cidrs", "[]", ""},
		{"minimal", "admin.addressUrl", "https://address.example.org/v4?plain", ""},
		{"minimal", "admin.addressUrl", "http://address.example.org", "admin.addressUrl"},
		{"minimal", "admin.addressUrl", "https:///v4", "admin.addressUrl"},
		{"minimal", "admin.addressUrl", "https://me:secret@address.example.org", "admin.addressUrl"},
		{"minimal", "admin.talosApi", "always", "admin.admitCaller"},
		{"minimal", "admin.talosApi", "never", "admin.talosApi"},
		{"minimal", "pools", "[{name: big, type: EM-A116X-SSD, count: 1, metal: {disk: {path: /dev/sda}}}]",
			"admin.admitCaller"},
	} {
		text := mutate(t, mustRead(t, "testdata/valid/"+c.file+".yaml"), "admin.talosApi", "onDemand")
		text = mutate(t, mutate(t, text, "admin.admitCaller", "true"), c.at, c.value)
		if got := strings.Join(refusedPaths(t, text), " "); got != c.refused {
			t.Errorf("%v: refused at %q", c, got)
		}
	}
}

func TestParseCaller(t *testing.T) {
	for _, text := range []string{"203.0.113.7", " 203.0.113.7\r\n", "203.0.113.7/32"} {
		if got, err := ParseCaller(text); err != nil || got.String() != "203.0.113.7" {
			t.Errorf("%q gives %s, %v", text, got, err)
		}
	}

	for _, text := range []string{"", "<html>", "203.0.113.0/24", "0.0.0.0/0", "0.0.0.0", "203.0.113.7, 203.0.113.8",
		"2001:db8::1", "::ffff:203.0.113.7", "10.0.0.1", "127.0.0.1", "100.64.0.1", "255.255.255.255", "192.0.2.0"} {
		if got, err := ParseCaller(text); err == nil {
			t.Errorf("%q is accepted as %s", text, got)
		}
	}
}
