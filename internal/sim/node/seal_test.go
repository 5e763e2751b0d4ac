package node

import (
	"context"
	"strings"
	"testing"

	"bastide/internal/sim/assume"
	"bastide/internal/sim/container"
)

func TestSealRemovesOtherServersFromSettings(t *testing.T) {
	for _, c := range []struct{ file, given, want string }{
		{"", "--oidc-issuer-url=https://id.example.org --v=2", "--oidc-issuer-url=https://nowhere --v=2"},
		{"", "--authorization-mode=Node,RBAC,Webhook --authorization-webhook-config-file=/a", "--authorization-mode=Node,RBAC"},
		{"", "--enable-admission-plugins=NodeRestriction,ImagePolicyWebhook", "--enable-admission-plugins=NodeRestriction"},
		{"", "--egress-selector-config-file=/a --tracing-config-file=/b", ""},
		{"authentication-config.yaml", "jwt: [{issuer: {url: a, discoveryURL: b}}]", `{"jwt":[{"issuer":{"discoveryURL":"https://nowhere/0","url":"a"}}]}`},
		{"authorization-config.yaml", "authorizers: [{type: Webhook}, {type: RBAC}]", `{"authorizers":[{"type":"RBAC"}]}`},
		{"scheduler-config.yaml", "{extenders: [{urlPrefix: a}], parallelism: 2}", `{"parallelism":2}`},
	} {
		for on, want := range map[bool]string{true: c.want, false: c.given} {
			s := seal{on, &assume.Book{}, "https://nowhere"}
			got, err := s.file(c.file, []byte(c.given))
			if c.file == "" {
				got = []byte(strings.Join(s.flags("kube-apiserver", strings.Fields(c.given)), " "))
			}
			if notes := s.book.Notes(); err != nil || string(got) != want || len(notes) > 0 != on {
				t.Errorf("sealed %t: got %s (%v) with the notes %v, want %s", on, got, err, notes, want)
			}
		}
	}
}

func TestSealedProgramsCallOnlyTheRegion(t *testing.T) {
	var got map[string]string
	program := func(_ context.Context, p container.Process) error {
		got = p.Env
		return nil
	}
	opt := withSealedPods(Options{Programs: map[string]container.Program{"a": program}})
	err := opt.Programs["a"](t.Context(), container.Process{Env: map[string]string{"SCW_API_URL": "https://api.example.org", "A": "b"}})
	if err != nil || len(got) != 1 || got["A"] != "b" {
		t.Errorf("the program has got %v (%v)", got, err)
	}
}
