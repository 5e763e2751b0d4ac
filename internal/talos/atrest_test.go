package talos

import (
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/talos/config"
)

func TestNoChangeMakesEtcdUnreadable(t *testing.T) {
	const (
		key, plain = "{secretbox: {keys: [{name: key2, secret: x}]}}", "{identity: {}}"
		secrets    = "{resources: [secrets], providers: [" + key + ", " + plain + "]}"
		rest       = ", {resources: ['*.*'], providers: [" + plain + ", " + key + "]}"
		more       = "{resources: [secrets, configmaps], providers: [" + key + ", " + plain + "]}"
		kms        = "{resources: [secrets], providers: [{kms: {name: vault}}, " + key + "]}"
	)
	read := func(rules string) config.AtRest {
		a, err := config.AtRestOf([]byte("apiVersion: v1alpha1\nkind: KubeEtcdEncryptionConfig\nconfig: {resources: [" + rules + "]}"))
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	for name, c := range map[string]struct {
		have, want string
		servers    int
		refused    string
	}{
		"all learn to read":        {secrets, secrets + rest, 3, ""},
		"then one encrypts":        {secrets + rest, more + rest, 3, ""},
		"both at once":             {secrets, more + rest, 3, "cannot decrypt configmaps yet"},
		"both at once, one server": {secrets, more + rest, 1, ""},
		"a resource leaves":        {more + rest, secrets + rest, 3, ""},
		"the section goes":         {secrets + rest, secrets, 1, "would be unreadable"},
		"an imported list goes":    {more, secrets, 1, "would be unreadable"},
		"an imported list stays":   {more, more + rest, 3, ""},
		"an imported key goes":     {kms, secrets + rest, 1, "the key kms vault"},
	} {
		var o plan.Observed
		judgeAtRest(&o, read(c.have), read(c.want), c.servers)
		if (o.Broken == "") != (c.refused == "") || !strings.Contains(o.Broken, c.refused) {
			t.Errorf("%s: %q, want %q", name, o.Broken, c.refused)
		}
	}
}
