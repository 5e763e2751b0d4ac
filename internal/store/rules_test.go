package store

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/objects"
)

const (
	ruleOn  = "<Status>Enabled</Status>"
	expires = "<Expiration><Days>1</Days></Expiration>"
	oldGo   = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"
	cools   = "<Transition><Days>30</Days><StorageClass>ONEZONE_IA</StorageClass></Transition>"
	freezes = "<Transition><Days>90</Days><StorageClass>GLACIER</StorageClass></Transition>"
)

func under(prefix string) string { return "<Filter><Prefix>" + prefix + "</Prefix></Filter>" }

func parsedRule(t *testing.T, text string) objects.Rule {
	t.Helper()
	rules, err := objects.ParseRules([]byte("<LifecycleConfiguration><Rule>" + text + "</Rule></LifecycleConfiguration>"))
	if err != nil {
		t.Fatal(err)
	}
	return rules[0]
}

func TestWhichRulesAreHarmful(t *testing.T) {
	const tag = "<Tag><Key>a</Key><Value>b</Value></Tag>"
	for text, harmful := range map[string]bool{
		ruleOn + "<Filter/>" + expires:                                        true,
		ruleOn + under("etc") + expires:                                       true,
		ruleOn + under("points/2027") + expires:                               true,
		ruleOn + under("team") + oldGo:                                        true,
		ruleOn + under("staging/") + freezes:                                  true,
		ruleOn + under("") + cools:                                            true,
		ruleOn + "<Prefix>secrets/</Prefix>" + expires:                        true,
		ruleOn + "<Filter>" + tag + "</Filter>" + expires:                     true,
		ruleOn + "<Expiration><Days>0</Days></Expiration>":                    true,
		ruleOn + "<AllVersionsExpiration/>":                                   true,
		ruleOn + "<Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>": true,
		ruleOn + "<NoncurrentVersionTransition><StorageClass>GLACIER</StorageClass></NoncurrentVersionTransition>": true,

		"<Status>Disabled</Status>" + under("") + expires:                                                                        false,
		ruleOn + under("etcd-notes/") + expires:                                                                                  false,
		ruleOn + under("team.json.bak") + expires:                                                                                false,
		ruleOn + "<Prefix>logs/</Prefix>" + expires:                                                                              false,
		ruleOn + "<Filter><And><Prefix>logs/</Prefix>" + tag + "</And></Filter>" + expires:                                       false,
		ruleOn + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>":                          false,
		ruleOn + "<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload>": false,
	} {
		found, err := compareRules([]objects.Rule{parsedRule(t, text)})
		if err != nil || (len(found.Harmful) > 0) != harmful {
			t.Errorf("%s: %v, %v", text, found.Harmful, err)
		}
	}
}

func TestARuleOfBastideIsComparedByItsEffect(t *testing.T) {
	const noMarker = "<Expiration><ExpiredObjectDeleteMarker>false</ExpiredObjectDeleteMarker></Expiration>"
	for text, changed := range map[string]bool{
		ruleOn + "<Prefix>images/</Prefix>" + noMarker + oldGo:                                                            false,
		ruleOn + "<Filter><And><Prefix>images/</Prefix></And></Filter>" + oldGo:                                           false,
		ruleOn + under("") + oldGo:                                                                                        true,
		ruleOn + under("images/") + oldGo + expires:                                                                       true,
		"<Status>Disabled</Status>" + under("images/") + oldGo:                                                            true,
		ruleOn + "<Filter><And><Prefix>images/</Prefix><ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter>" + oldGo: true,
	} {
		found, err := compareRules([]objects.Rule{parsedRule(t, "<ID>old images</ID>"+text)})
		if err != nil || slices.Contains(found.Changed, "old images") != changed || len(found.Missing) != 5 {
			t.Errorf("%s: %+v, %v", text, found, err)
		}
	}
}

func TestRepairsKeepWhatOthersHaveSet(t *testing.T) {
	p := newPlace(t)
	ctx := t.Context()
	s := p.store(Terms{})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(s.Ensure(ctx))
	must(s.Protect(ctx, true))
	must(s.objects.SetRules(ctx, s.Name, []objects.Rule{
		{Text: "<ID>logs</ID>" + ruleOn + under("logs/") + cools + freezes}, {Text: "<ID>tidy</ID>" + ruleOn + under("") + expires}}))
	must(s.objects.Client.SuspendVersioning(ctx, s.Name))

	p.faults(`{permissions: [{deny: [ObjectStorageBucketsWrite]}]}`)
	wantError(t, s.Ensure(ctx), outcome.Failed, "versioning is suspended", "an admin's API key")
	p.faults(`{}`)
	must(s.Ensure(ctx))
	must(Lifecycle{s}.RepairRules(ctx))

	have, err := s.objects.Rules(ctx, s.Name)
	must(err)
	if len(have) != 7 || !strings.Contains(have[6].Text, cools+freezes) {
		t.Errorf("want bastide's rules and the whole rule for logs, got %+v", have)
	}
	if protected, err := s.Protected(ctx); !protected {
		t.Errorf("the protection is gone: %v", err)
	}
}

func TestOnlyRulesThatEndCopiesHarmTheReplica(t *testing.T) {
	p := newPlace(t)
	p.made(project, nil, "")
	s := New(Options{Objects: p.objects(project), Bucket: "bastide-staging", Prefix: "own/"})
	for text, harmful := range map[string]bool{
		under("") + expires: true, under("own/copies/") + freezes: true,
		under("other/") + expires: false, under("") + oldGo: false, under("") + cools: false,
	} {
		if err := s.objects.SetRules(t.Context(), s.Name, []objects.Rule{{Text: ruleOn + text}}); err != nil {
			t.Fatal(err)
		}
		if harms, err := (Lifecycle{s}).HarmsToCopies(t.Context()); err != nil || (len(harms) > 0) != harmful {
			t.Errorf("%s: %v, %v", text, harms, err)
		}
	}
}
