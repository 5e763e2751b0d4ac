//go:build cluster || soak

package e2e

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/trace"
	"bastide/internal/rehearsal"
	"bastide/internal/session"
	"bastide/internal/tier"
)

// TestStatusWithEachRequestFailed records the requests of status, and fails each kind in turn: first on a healthy
// estate, and then on one with several faults. It needs no list of readings, so it also covers those that are new.
func TestStatusWithEachRequestFailed(t *testing.T) {
	t.Parallel()
	p, _ := performOn(t, changed(t, "testdata/estates/data", func(text []byte) []byte {
		return append(bytes.Replace(text, []byte("inCluster: false"), []byte("pod: {every: 1h}"), 1), everyReading...)
	}))
	inRecords(t, p, `bastide up $ENV --yes; bastide door $ENV -- sh -e fill.sh; bastide backup create $ENV
		until bastide status $ENV; do sleep 1; done`)
	reader := statusReader{t, p}

	reader.failEach(func(before, after verdict) string {
		switch {
		case len(before.Causes) > 0:
			t.Fatalf("the estate is not healthy: %v", before.Problems)
		case after.code != outcome.Unknown:
			return fmt.Sprintf("the exit code is %d", after.code)
		}
		return ""
	})

	inRecords(t, p, severalFaults)
	reader.failEach(func(before, after verdict) string {
		if len(before.Causes) < 4 {
			t.Fatalf("status misses some of the faults: %v", before.Problems)
		}
		return cmp.Or(solvedBy(before, after), blamedBy(before, after))
	})
}

// everyReading and the maintenance pod are the features that status reads something for.
const everyReading = `protected: true
store: {policy: true}
`

// severalFaults breaks something in the registry, at Scaleway, in the bucket and in Kubernetes.
const severalFaults = `
	scw registry image list -o template={{.ID}} | xargs -n 1 scw registry image delete
	while scw registry image list -o json | grep -q '"id"'; do sleep 0.1; done
	scw iam ssh-key list name=staging-bastide-ee25871a -o template={{.ID}} | xargs scw iam ssh-key delete
	bucket=$(curl -fsS $SCW_API_URL/sim/requests | grep -o '"/[^/"]*/lock.json' | head -n 1 | cut -d/ -f2)
	curl -fsS -X DELETE --aws-sigv4 aws:amz:fr-par:s3 --user "$SCW_ACCESS_KEY:$SCW_SECRET_KEY" \
		-H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c1-64)" "$SCW_S3_ENDPOINT/$bucket?policy="
	bastide kubectl $ENV -n kube-system delete cronjob etcd-backup`

// verdict is what status makes of an estate.
type verdict struct {
	status.Reading
	code outcome.Code
}

// solvedBy returns what a watch would wrongly call solved.
func solvedBy(before, after verdict) string {
	var watch status.Watch
	watch.Next(before.Reading)

	if after.Healthy {
		return "it is healthy"
	}
	for _, line := range watch.Next(after.Reading) {
		if !strings.HasPrefix(line, "problem: ") {
			return "watch says " + line
		}
	}
	return ""
}

// blamedBy returns a new problem that is no failed reading.
func blamedBy(before, after verdict) string {
	for _, p := range after.Causes {
		known := slices.ContainsFunc(before.Causes, func(old problem.Problem) bool { return old.Subject == p.Subject })
		if !known && !problem.OnlyFailedReadings([]problem.Problem{p}) {
			return "it blames " + p.Subject
		}
	}
	return ""
}

// statusReader runs status in this process, where a context can choose the requests that fail.
type statusReader struct {
	t *testing.T
	p *rehearsal.Play
}

// failEach fails each kind of request in turn. wrong says what is wrong with the result.
func (r statusReader) failEach(wrong func(before, after verdict) string) {
	var seen sync.Map
	before := r.read(func(kind string) bool { seen.Store(kind, true); return false })
	kinds := map[string]bool{}
	for kind := range seen.Range {
		kinds[fmt.Sprint(kind)] = true
	}
	r.t.Logf("status makes %d kinds of request, and finds %d problems", len(kinds), len(before.Causes))

	for _, kind := range tier.Sample(5, slices.Sorted(maps.Keys(kinds))) {
		var made atomic.Bool
		after := r.read(func(other string) bool {
			made.CompareAndSwap(false, other == kind)
			return other == kind
		})

		what := wrong(before, after)
		if kind == apiIsDown {
			what = solvedBy(before, after)
		}
		if !made.Load() {
			r.t.Logf("status did not repeat %s", kind)
		} else if what != "" && !hasFallback(kind, before, after) {
			r.t.Errorf("without %s, %s: %q", kind, what, after.Problems)
		}
	}
}

// notNeeded are the requests without which status still knows everything, with the reasons.
var notNeeded = map[string]string{
	`^scaleway GET /(baremetal|domain)/|^storage GET /$`: "the file has nothing in that product, and a note says so",
	`^scaleway GET .*/private-network-interfaces`:        "it only explains why a node is silent",
	`^talos .*/Processes$`:                               "the configuration has etcd's quota too",
}

// apiIsDown is the request by which status decides whether the Kubernetes API works.
const apiIsDown = "kubernetes GET /api/v1/nodes?limit=500"

// hasFallback reports whether a request is not needed, and its failure has indeed changed nothing.
func hasFallback(kind string, before, after verdict) bool {
	for pattern := range notNeeded {
		if regexp.MustCompile(pattern).MatchString(kind) {
			return slices.Equal(before.Problems, after.Problems)
		}
	}
	return false
}

// varyingInRequest is what differs between requests of one kind: the server, IDs, times and the pages of a list.
var varyingInRequest = regexp.MustCompile(`https?://[^/]+|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{64}|` +
	`\d{8}T\d{6}[.0-9]*Z|\b(page|page_size|per_page|project|project_id|organization_id)=[^&]*&?`)

func (r statusReader) read(fails func(kind string) bool) verdict {
	ctx := trace.WithFailures(r.t.Context(), func(service, call string) bool {
		return fails(service + " " + varyingInRequest.ReplaceAllString(call, ""))
	})

	reading, err := r.take(ctx)
	if err != nil {
		return verdict{reading, outcome.CodeOf(err)}
	}
	return verdict{reading, status.Code(reading.Causes)}
}

func (r statusReader) take(ctx context.Context) (status.Reading, error) {
	variables := map[string]string{}
	for _, pair := range r.p.Stage.Environ(r.p.Access) {
		name, value, _ := strings.Cut(pair, "=")
		variables[name] = value
	}

	s, err := session.Open(session.Config{Path: r.p.Stage.Env, Need: estate.Running, Patience: time.Nanosecond,
		Notice: func(string) {}, LookupEnv: func(name string) (string, bool) {
			value, set := variables[name]
			return value, set
		}})
	succeeds(r.t, err)
	defer func() { succeeds(r.t, s.Close()) }()

	st, err := status.Read(ctx, operation.Env{Session: s})
	if err != nil {
		return status.Unread(s.Estate.Name, err), err
	}
	return status.Reading{Status: status.Judge(s.Estate.Name, st), At: time.Now()}, st.Err()
}
