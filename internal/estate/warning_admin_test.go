package estate

import (
	"os"
	"strings"
	"testing"
)

func TestEachNonAdminsSSHKeyGetsAWarning(t *testing.T) {
	people := listOfPeople(t, "name: ci, role: reader, sshKey: ci.pub", "name: ada, role: admin, sshKey: ada.pub", "name: bob, role: reader")
	e := exampleWith(t, "minimal", "people", people)
	if got := e.Warnings().Error(); strings.Count(got, ".sshKey") != 1 || !strings.Contains(e.Acknowledgement(), "people.sshKey=ci") {
		t.Errorf("want one warning, about ci: %s", got)
	}

	e.Acknowledged = []string{e.People[0].SSHKeyEntry()}
	if hint := hintOfWarning(e, "people[0].sshKey"); hint != "" {
		t.Errorf("the entry that up demands leaves the warning: %s", hint)
	}
}

func TestAPublicEstateWithMembersNeedsRangesForKubernetes(t *testing.T) {
	people := listOfPeople(t, "name: ci, role: reader", "name: ada, role: admin")
	if got := exampleWith(t, "public", "people", people).Warnings().Error(); !strings.Contains(got, "is missing for ci;") {
		t.Errorf("without the list: %s", got)
	}
	for ranges, warned := range map[string]bool{"[51.15.0.1]": false, "[51.15.0.0/16]": true, "[0.0.0.0/0]": true} {
		got := exampleWith(t, "public", "people", people, kubernetesRanges, ranges, "admin.openToTheWorld", "true").Warnings()
		if strings.Contains(got.Error(), kubernetesRanges) != warned {
			t.Errorf("%s: %v", ranges, got)
		}
	}
}

func TestRangesForKubernetesAreChecked(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text = mutate(t, text, "admin.cidrs", "[51.15.0.0/28]")
	for r, refused := range map[string]bool{
		"51.15.0.0/24": false, "51.15.0.0/28": true, "51.15.0.3": true, "0.0.0.0/0": true, "10.0.0.1": true, `""`: true,
	} {
		if got := refusedPaths(t, mutate(t, text, kubernetesRanges, "["+r+"]")); (len(got) > 0) != refused {
			t.Errorf("%s: refused %v", r, got)
		}
	}
}

func TestAnAdminWithoutAnSSHKeyGetsAWarning(t *testing.T) {
	t.Parallel()
	for key, warned := range map[string]bool{"": true, "ada.pub": false} {
		e := Estate{People: []Person{{Name: "ada", Role: "admin", SSHKey: key}}}
		if line := e.Acknowledgement(); strings.Contains(line, "people.sshKey=ada/missing") != warned {
			t.Errorf("with the key %q: %s", key, line)
		}
	}
}
