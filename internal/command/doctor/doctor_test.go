package doctor_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"bastide/internal/command/doctor"
	"bastide/internal/outcome/problem"
)

func TestEachCauseOfDoctorHasACheck(t *testing.T) {
	for _, cause := range problem.All() {
		if cause.Entry().Topic == problem.OfDoctor && !slices.Contains(doctor.Names(), cause.String()) {
			t.Errorf("no check finds %s; go doc ./internal/command/doctor says how to add one", cause)
		}
	}
}

// A check is explained by its cause, on the generated page of problems. One without a cause needs a row of its own.
func TestTheManualExplainsEachCheck(t *testing.T) {
	reference, err := os.ReadFile("../../../docs/problems.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range doctor.Names() {
		cause, _ := problem.Named(name)
		if cause.Entry().Topic != problem.OfDoctor && !strings.Contains(string(reference), "\n| `"+name+"` |") {
			t.Errorf("the check %s has no cause with the topic OfDoctor, and no row in docs/problems.md", name)
		}
	}
}
