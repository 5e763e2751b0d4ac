package cnpg

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// Election finds the primary on the restored volumes of a database. No instance may be running.
//
// The operator goes by its status, or by the labels of the claims. If those are of another time than the volumes, it
// promotes a standby, and removes all rows that the standby lacks from the real primary.
type Election struct {
	API     *kube.Client
	Manager string // of the fields that it writes
	Cluster *kube.Object
	Claims  []metav1.Object // all that it has
}

// HasChoice reports whether the claims are those of several instances.
func (e Election) HasChoice() bool {
	return slices.ContainsFunc(e.Claims, func(other metav1.Object) bool { return CanClone(e.Claims[0], other) })
}

// Run reads the control file on each volume, labels the claims of the latest primary, and returns its name.
func (e Election) Run(ctx context.Context) (instance string, err error) {
	var all []candidate
	for _, claim := range e.Claims {
		if !isData(claim) {
			continue
		}

		text, err := e.readControlFile(ctx, claim.GetName())
		if err != nil {
			return "", fmt.Errorf("reading the claim %s: %w", claim.GetName(), err)
		}
		if text == noDatabase {
			continue
		}

		c, err := parseControlFile(text)
		if err != nil {
			return "", fmt.Errorf("reading the claim %s: %w", claim.GetName(), err)
		}
		c.instance = claim.GetLabels()[instanceLabel]
		all = append(all, c)
	}

	if len(all) == 0 {
		return "", errors.New("none of its volumes contains a database")
	}

	instance = latest(all).instance
	return instance, e.label(ctx, instance)
}

// candidate is an instance, as its control file describes it.
type candidate struct {
	instance   string
	timeline   int // each promotion begins a higher one
	wasPrimary bool
	checkpoint string // its position in the log, padded so that it sorts
}

var (
	stateLine      = regexp.MustCompile(`(?m)^Database cluster state: +(.+)$`)
	timelineLine   = regexp.MustCompile(`(?m)^Latest checkpoint's TimeLineID: +(\d+)$`)
	checkpointLine = regexp.MustCompile(`(?m)^Latest checkpoint location: +(\w+)/(\w+)$`)
)

func parseControlFile(text string) (c candidate, err error) {
	state := stateLine.FindStringSubmatch(text)
	timeline := timelineLine.FindStringSubmatch(text)
	checkpoint := checkpointLine.FindStringSubmatch(text)
	if state == nil || timeline == nil || checkpoint == nil {
		return c, fmt.Errorf("pg_controldata printed %q", text)
	}

	c.wasPrimary = state[1] != "in archive recovery" && state[1] != "shut down in recovery"
	c.checkpoint = fmt.Sprintf("%08s%08s", checkpoint[1], checkpoint[2])
	c.timeline, err = strconv.Atoi(timeline[1])
	return c, err
}

func latest(all []candidate) candidate {
	best := all[0]
	for _, c := range all[1:] {
		if c.follows(best) {
			best = c
		}
	}
	return best
}

// follows compares timelines first, because a failed primary may never have learnt of its successor.
func (c candidate) follows(other candidate) bool {
	switch {
	case c.timeline != other.timeline:
		return c.timeline > other.timeline
	case c.wasPrimary != other.wasPrimary:
		return c.wasPrimary
	}
	return c.checkpoint > other.checkpoint
}

func (e Election) label(ctx context.Context, instance string) error {
	type metadata struct {
		Labels map[string]string `json:"labels"`
	}

	for _, claim := range e.Claims {
		role := standby
		if claim.GetLabels()[instanceLabel] == instance {
			role = primary
		}

		change := map[string]metadata{"metadata": {map[string]string{roleLabel: role, oldRoleLabel: role}}}
		if err := e.API.PatchAs(ctx, e.Manager, e.uri("persistentvolumeclaims/"+claim.GetName()), change); err != nil {
			return err
		}
	}
	return nil
}

func (e Election) uri(path string) string {
	return "/api/v1/namespaces/" + e.Cluster.GetNamespace() + "/" + path
}
