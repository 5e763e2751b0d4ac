package estate

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/plugin"
)

//nolint:lll // it has long lines of data
func TestRecipientsOfPlugins(t *testing.T) {
	t.Setenv("PATH", t.TempDir()) // validation starts none
	quantum, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile("testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	// of P-256
	const generator = "\x03\x6b\x17\xd1\xf2\xe1\x2c\x42\x47\xf8\xbc\xe6\xe5\x63\xa4\x40\xf2\x77\x03\x7d\x81\x2d\xeb\x33\xa0\xf4\xa1\x39\x45\xd8\x98\xc2\x96"
	yubikey := plugin.EncodeRecipient("yubikey", []byte(generator))
	tag := plugin.EncodeRecipient("tag", []byte(generator))
	identity := plugin.EncodeIdentity("yubikey", []byte("a slot and a serial number"))
	for _, c := range []struct {
		recipients []string
		want       string
	}{
		{[]string{yubikey, tag, "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8"}, ""},
		{[]string{yubikey, quantum.Recipient().String()}, ""},
		{[]string{yubikey, tag, quantum.Recipient().String()}, "mixes post-quantum and classic keys"},
		{[]string{yubikey[:len(yubikey)-1]}, "is not an age public key"},
		{[]string{plugin.EncodeRecipient("tag", []byte("short"))}, "is not an age public key"},
		{[]string{identity}, "is the identity of an age plug-in"},
	} {
		_, err := Parse("estate.yaml", regexp.MustCompile(`age1\w+`).ReplaceAll(file, []byte(strings.Join(c.recipients, ", "))))
		if (err == nil) != (c.want == "") || (err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "AGE-PLUGIN"))) {
			t.Errorf("%.40q: got %v, want %q", c.recipients, err, c.want)
		}
	}
}
