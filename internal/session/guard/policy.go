package guard

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// policy is a bucket policy of the form that bastide writes.
type policy struct {
	Version   string
	ID        string `json:"Id"`
	Statement []statement
}

type statement struct {
	Sid       string
	Effect    string
	Principal struct{ SCW stringList }
	Action    stringList
	Resource  stringList
	Condition map[string]json.RawMessage `json:",omitempty"`
}

// stringList is a list in a policy. Scaleway may return a list with one item as that item alone.
type stringList []string

func (w *stringList) UnmarshalJSON(text []byte) error {
	var one string
	if json.Unmarshal(text, &one) == nil {
		*w = stringList{one}
		return nil
	}
	err := json.Unmarshal(text, (*[]string)(w))
	slices.Sort(*w)
	return err
}

const ownPolicy = "bastide-"

// policyID hashes the excluded names, so that a key that cannot read IAM still sees whether they have changed.
func policyID(exclude []string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", slices.Sorted(slices.Values(exclude))))
	return fmt.Sprintf("%s%x", ownPolicy, sum[:8])
}

// The names of bastide's statements.
const (
	wholeBucket   = "bastide"
	onlySnapshots = "bastide-snapshots"
	noStaging     = "bastide-readers"
)

// limits are what a plan says of those whom a statement admits.
var limits = map[string]string{onlySnapshots: " (only to write snapshots)", noStaging: " (not to staged volumes)"}

func newPolicy(bucket string, e *estate.Estate, allowed []identity.Principal) policy {
	whole := statement{
		Sid: wholeBucket, Effect: "Allow", Action: stringList{"s3:*"}, Resource: stringList{bucket, bucket + "/*"},
	}
	// s3:PutObject also covers the calls of an upload in parts.
	snapshots := statement{Sid: onlySnapshots, Effect: "Allow", Action: stringList{"s3:PutObject"},
		Resource: stringList{bucket + "/" + store.SnapshotPrefix + "*"}}
	// IAM limits these keys to reading.
	readers := statement{Sid: noStaging, Effect: "Allow", Action: stringList{"s3:*"}, Resource: stringList{bucket}}
	for _, pattern := range slices.Sorted(slices.Values(store.Readable())) {
		readers.Resource = append(readers.Resource, bucket+"/"+pattern)
	}
	var statements []statement
	for _, s := range []statement{whole, snapshots, readers} {
		for _, p := range allowed {
			if statementFor(e, p) == s.Sid {
				s.admit(p)
			}
		}
		if s.Sid == wholeBucket || len(s.Principal.SCW) > 0 {
			statements = append(statements, s)
		}
	}
	return policy{Version: "2023-04-17", ID: policyID(e.Excluded()), Statement: statements}
}

// statementFor names the statement that admits a user or an application.
func statementFor(e *estate.Estate, p identity.Principal) string {
	switch {
	case onlyWrites(p):
		return onlySnapshots
	case e.CopiesPoints() && onlyReads(p):
		return noStaging
	}
	return wholeBucket
}

// principalID returns the name of a user or an application in a policy.
func principalID(p identity.Principal) string {
	if p.Application {
		return "application_id:" + p.ID
	}
	return "user_id:" + p.ID
}

func (s *statement) admit(p identity.Principal) {
	s.Principal.SCW = append(s.Principal.SCW, principalID(p))
	slices.Sort(s.Principal.SCW)
}

// onlyWrites recognises a key for backups by its rights. Its name would miss one that the user created, and those of
// the project's other estates.
func onlyWrites(p identity.Principal) bool {
	others := p
	others.Grants = slices.DeleteFunc(slices.Clone(p.Grants), func(set string) bool {
		return set == "ObjectStorageObjectsWrite"
	})
	return p.Application && !p.Caller && !others.UsesObjects()
}

// onlyReads makes no exception for the caller, so that a reader's plan wants the same policy as an admin's.
func onlyReads(p identity.Principal) bool {
	others := p
	others.Grants = slices.DeleteFunc(slices.Clone(p.Grants), func(set string) bool {
		return strings.HasSuffix(set, "Read") || strings.HasSuffix(set, "ReadOnly")
	})
	return p.UsesObjects() && !others.UsesObjects()
}

// parse reads a policy, and says whether bastide wrote it. With another statement or a condition it is the user's.
func parse(text string) (p policy, own bool) {
	if json.Unmarshal([]byte(text), &p) != nil || !strings.HasPrefix(p.ID, ownPolicy) {
		return p, false
	}
	var names []string
	for _, s := range p.Statement {
		if len(s.Condition) > 0 {
			return p, false
		}
		names = append(names, s.Sid)
	}
	if n := len(names); n > 0 && names[n-1] == noStaging {
		names = names[:n-1]
	}
	return p, slices.Equal(names, []string{wholeBucket}) || slices.Equal(names, []string{wholeBucket, onlySnapshots})
}

func (p policy) text() string {
	text, _ := json.Marshal(p) //nolint:errchkjson // it has only texts
	return string(text)
}

// risks says what may be wrong with a policy that was not compared with IAM.
func (p policy) risks(e *estate.Estate) string {
	const lack = "lack new users and applications"
	if e.CopiesPoints() && !slices.ContainsFunc(p.Statement, func(s statement) bool { return s.Sid == noStaging }) {
		return lack + ", and let readers download staged volumes"
	}
	return lack
}

func (c *Changes) comparePolicy(ctx context.Context, bucket *store.Store, there bool) (err error) {
	const notCompared = "store.policy was not compared with "

	var text string
	if there {
		text, err = bucket.Policy(ctx)
	}
	if errors.Is(err, store.ErrPolicyUnread) {
		c.Notes = append(c.Notes, notCompared+"the policy of the estate's bucket, so it may have no effect: "+err.Error())
		return nil
	} else if err != nil {
		return err
	}
	set := func(to string) func(context.Context) error {
		return func(ctx context.Context) error { return bucket.SetPolicy(ctx, text, to) }
	}
	exclude := c.session.Estate.Excluded()
	have, own := parse(text)
	switch {
	case len(exclude) == 0 && own:
		c.add(policyChange(have, exclude), set(""))
		return nil
	case len(exclude) == 0:
		return nil
	case text != "" && !own:
		c.policyLapses("the estate's bucket has a policy that bastide did not write, so it may not keep out", exclude)
		return outcome.Refuse("the bucket "+bucket.Name+" has a policy that bastide did not write",
			"a bucket has only one, so store.policy would replace it",
			"write `policy: false` under store and keep the applications out with your policy, or delete that policy")
	}
	if have.ID != policyID(exclude) {
		c.policyLapses("the estate's bucket lacks the policy that keeps out", exclude)
	}

	all, allowed, err := c.allowed(ctx)
	switch {
	case !errors.Is(err, errNoIAM):
	case have.ID == policyID(exclude):
		c.Notes = append(c.Notes, notCompared+"IAM, so the bucket's policy may "+have.risks(c.session.Estate)+": "+
			err.Error())
		return nil
	case !c.session.Config().Writes:
		c.Extras = append(c.Extras, policyChange(have, exclude))
		return nil
	default:
		return outcome.Refuse("cannot write the policy of the estate's bucket",
			"it has to name all others who use the bucket, and "+err.Error(),
			advice.Sayf("give the key's application that permission set; `%s` prints the commands",
				advice.Bastide("iam", advice.Env)))
	}
	if err != nil {
		return err
	}

	wanted := newPolicy(bucket.Name, c.session.Estate, allowed)
	if names := have.widerFor(all, wanted); len(names) > 0 && have.ID == wanted.ID {
		c.policyLapses("the policy of the estate's bucket gives more access than the file allows to", names)
	}
	if want := wanted.text(); want != have.text() {
		var names []string
		for _, p := range allowed {
			names = append(names, p.Name+limits[statementFor(c.session.Estate, p)])
		}
		change := policyChange(have, exclude)
		change.Text += " and lets in " + strings.Join(names, ", ")
		c.add(change, set(want))
	}
	return nil
}

// policyChange describes a change of the policy. The plan's ID covers who is kept out. It does not cover who is let in,
// because a read-only API key cannot read IAM.
func policyChange(have policy, exclude []string) plan.Extra {
	change := plan.Extra{Question: "Change the policy of the estate's bucket?",
		Text: "up writes the policy of the estate's bucket, which keeps out " + strings.Join(exclude, ", ")}
	if len(exclude) == 0 {
		change.Text = "up removes its policy from the estate's bucket, because the file switches it off"
	}
	if want := policyID(exclude); want != have.ID {
		change.Key = "policy " + have.ID + " " + want
	}
	return change
}

var errNoIAM = fmt.Errorf("%w IAMReadOnly", objects.ErrMissingRight)

// allowed asks IAM for all users and applications, and chooses those who may use the bucket.
func (c *Changes) allowed(ctx context.Context) (all, allowed []identity.Principal, _ error) {
	cloud, err := c.session.Cloud(ctx)
	if err != nil {
		return nil, nil, err
	}
	all, err = cloud.Identity().Principals(ctx)
	if api.Forbidden(err) {
		return nil, nil, errNoIAM
	} else if err != nil {
		return nil, nil, cloud.CannotTell("could not read who may use the estate's bucket", err)
	}
	allowed, err = withoutExcluded(c.session.Estate, slices.Clone(all))
	return all, allowed, err
}

// withoutExcluded leaves those who use object storage in the project, and whom the file does not exclude.
func withoutExcluded(e *estate.Estate, all []identity.Principal) ([]identity.Principal, error) {
	for _, name := range e.Excluded() {
		named := func(p identity.Principal) bool { return isApplication(e, p, name) }
		switch {
		// The policy lists who is let in, so it also keeps out an application that bastide iam creates later.
		case name != e.ObjectsApplication() && !slices.ContainsFunc(all, named):
			return nil, outcome.Refuse("store.exclude names "+name+", which is no application of IAM",
				"a misspelt name would keep nobody out",
				"correct or remove the name, or create that application first")
		case slices.ContainsFunc(all, func(p identity.Principal) bool { return named(p) && p.Caller }):
			return nil,
				outcome.Refuse("the bucket policy excludes "+name+", whose API key this run uses", "it would be shut out",
					"run the command with another application's key, or change store.exclude")
		}
	}
	return slices.DeleteFunc(all, func(p identity.Principal) bool {
		excluded := slices.ContainsFunc(e.Excluded(), func(name string) bool { return isApplication(e, p, name) })
		needsBucket := p.UsesObjects() && !isOtherEstates(e, p)
		return excluded || (!p.Caller && !needsBucket)
	}), nil
}

// isOtherEstates reports whether an application may be the objects key of another estate in the project.
func isOtherEstates(e *estate.Estate, p identity.Principal) bool {
	name := strings.TrimSuffix(p.Name, iam.SuffixedName("", e.Scaleway.Project))
	return p.Application && strings.HasSuffix(name, "-objects")
}

func isApplication(e *estate.Estate, p identity.Principal, name string) bool {
	suffixed := iam.SuffixedName(name, e.Scaleway.Project)
	return p.Application && (p.Name == name || p.Name == suffixed || strings.EqualFold(p.ID, name))
}
