package compat

import (
	"go/ast"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/loss"
	"bastide/internal/estate/iam"
	"bastide/internal/scaleway"
)

// textsFile lists the strings that look like wording, but are stored, hashed or compared with stored ones.
const textsFile = "testdata/texts.txt"

// An unlisted text fails too, because it may be a rewording in one of two places that had the same text.
func TestOffersKeepTheirTexts(t *testing.T) {
	today := readFlow(t).fixedTexts()
	listed := linesOf(t, textsFile)

	if gone := listed.without(today); len(gone) > 0 {
		t.Fatalf("the source no longer has these texts of %s:\n  %s\nExisting keys, backups and alert silences depend on their exact wording, "+
			"so restore it. Edit the list only if the code builds the same strings in another way.", textsFile, strings.Join(gone, "\n  "))
	}

	switch fresh := today.without(listed); {
	case len(fresh) == 0:
	case *update:
		lines := slices.Sorted(maps.Keys(today))
		check(t, os.WriteFile(textsFile, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	default:
		t.Errorf("%s lacks these texts:\n  %s\nIf one replaces an earlier wording, restore that. If they are new, run: %s",
			textsFile, strings.Join(fresh, "\n  "), updateCommand)
	}
}

// fixedTexts lists the texts that cannot change, each with its use.
func (f *flow) fixedTexts() offers {
	uses := map[string][]string{
		"key derivation":   f.patterns(f.argumentsOf("hkdf.Key", 3), f.argumentsOf("Derived", 0), f.argumentsOf("Certificate", 0)),
		"chart value seed": f.patterns(f.argumentsOf("stream", 0), f.argumentsOf("shake.Write", 0), f.valuesOf("chart.Call.Key", "chart.callSource.seed")),
		"hashed":           f.patterns(f.argumentsOf("sha256.Sum256", 0)),
		"restore point":    f.patterns(f.valuesOf("scaleway.PointSnapshots.start")),
		"alert subject":    f.patterns(f.alertSubjects()),
		"annotation":       append(f.annotations(), f.patterns(f.valuesOf("loss.Subject.annotation"))...),
	}

	found := offers{}
	for use, texts := range uses {
		for _, text := range texts {
			found.add("%s: %q", use, text)
		}
	}
	return found
}

// alertSubjects returns the subjects of problems, and the fields that become part of one.
func (f *flow) alertSubjects() []ast.Expr {
	withoutAlerts := regexp.MustCompile(`internal/(command/(doctor|verify)/|scaleway/doctor)`)
	subjects := f.valuesOf("problem.Problem.Subject", "alert.Identity.Subject", "loss.Subject.String", "status.Expiry.What",
		"talos.Check.Name", "backlog.duty.noun")

	return slices.DeleteFunc(subjects, func(e ast.Expr) bool { return withoutAlerts.MatchString(f.set.Position(e.Pos()).Filename) })
}

// annotations lists the keys of bastide's annotations and labels, and the prefixes of such keys.
func (f *flow) annotations() []string {
	key := regexp.MustCompile(`^([a-z-]+\.bastide/[a-z-]*|bastide/[a-z-]+)$`)
	texts := literalTexts(all[ast.Expr](f.files...)...)
	return slices.DeleteFunc(texts, func(text string) bool { return !key.MatchString(text) })
}

// A restore point stores why it lacks a claim or a database, and later runs compare that text.
func TestStoredReasonsAreRecognised(t *testing.T) {
	for stored, today := range map[string]string{
		"it has the annotation bastide/backup=false": loss.OptedOut,
		"it does not exist":                          dumps.NoSuchDatabase,
		"its restore is unfinished":                  dumps.HalfRestored,
	} {
		if today != stored {
			t.Errorf("restore points store %q, and today's code looks for %q", stored, today)
		}
	}

	for stored, want := range map[string]bool{
		"Scaleway has no volume 975b873d-333d-4452-ad28-083580ff81ab":      true,
		"its snapshot was not created: fr-par-2 was declared lost":         true,
		`its snapshot was not created: "nl-ams-1" is not a zone of fr-par`: true,
		"its snapshot was not created: quota exceeded":                     false,
	} {
		if got := scaleway.VolumeIsLost(stored); got != want {
			t.Errorf("VolumeIsLost(%q) = %t, want %t", stored, got, want)
		}
	}
}

// destroy, and the script itself, find the secrets of API keys by their description.
func TestStoredKeyDescriptionIsWrittenAndRead(t *testing.T) {
	e, _ := fifth.team(t)
	script := iam.Script(e, iam.Needed(e), false)

	for _, want := range []string{`description="API key of $`, `#"API key of $`} {
		if !strings.Contains(script, want) {
			t.Errorf("the script of bastide iam lacks %s", want)
		}
	}
}
