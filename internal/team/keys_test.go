package team_test

import (
	"errors"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/team"
)

func (k keys) stray(name string) plan.Stray {
	return plan.Stray{Kind: blueprint.KindSSHKey, Step: "ssh-key/" + name, Name: name, Spec: blueprint.SSHKey{PublicKey: k.ssh}}
}

const firstStays = "the SSH key first stays"

// sharedPath is an estate with a path in the home directory. The user runs up after a colleague did.
type sharedPath struct {
	*place
	people []string // the user, and the admin ben
	ben    keys
	first  keys // in the colleague's home directory
}

func newSharedPath(t *testing.T) sharedPath {
	me := newKeys()
	p := sharedPath{ben: newKeys(), first: newKeys()}
	p.people = []string{me.as("me", "admin"), p.ben.as("ben", "admin")}
	p.place = newPlace(t, me, p.people...)
	p.memory = &team.Memory{}

	atHome := p.first
	p.edit = func(e *estate.Estate) {
		e.Admin.SSHKeys = []string{"~/.ssh/id_ed25519.pub"}
		e.Admin.PublicKeys = []string{atHome.ssh}
	}
	seen, _ := p.look(p.people...)
	seen.User = locked{seen.User}
	check(seen.Record(t.Context(), plan.Plan{Actions: []plan.Action{{Op: plan.Create}}}, team.AppliedFile))

	atHome = me
	p.strays = []plan.Stray{p.first.stray("first")}
	return p
}

func TestAnUnchangedFileKeepsAColleaguesSSHKey(t *testing.T) {
	p := newSharedPath(t)
	seen, _ := p.want("", firstStays, p.people...)
	if got := seen.Unremoved(); len(got) > 0 {
		t.Errorf("%v count as a leaver's", got)
	}

	p.memory.DropHomeKeys()
	p.want("", firstStays, p.people...)
	p.record(p.people...)
	p.want("create credentials/ada", firstStays, append(p.people, newKeys().as("ada", "reader"))...)
}

func TestAnUnreadRecordDeletesNoColleaguesSSHKey(t *testing.T) {
	p := newSharedPath(t)
	p.memory.FailReading(errors.New("503"))
	p.want("", firstStays, p.people...)
}

func TestAReplacedSSHKeyIsDeleted(t *testing.T) {
	p := newSharedPath(t)
	p.strays = append(p.strays, p.ben.stray("stolen"))
	p.ben.ssh = newKeys().ssh
	p.people[1] = p.ben.as("ben", "admin")
	p.want("delete ssh-key/stolen", firstStays, p.people...)

	p.memory.DropHomeKeys()
	p.strays = p.strays[1:]
	p.want("delete ssh-key/stolen", "", p.people...)
	p.record(p.people...) // and the deletion fails
	p.want("delete ssh-key/stolen", "", p.people...)
}

func TestAHomeKeyThatWasListedLaterIsDeleted(t *testing.T) {
	p := newSharedPath(t)
	p.strays = nil
	p.ben.ssh = p.first.ssh
	listed := []string{p.people[0], p.ben.as("ben", "admin")}
	if seen, _ := p.look(listed...); !seen.ListsHomeKey() {
		t.Error("up would not record the key")
	}
	p.record(listed...)

	p.strays = []plan.Stray{p.first.stray("first")}
	p.want("delete ssh-key/first", "", p.people...)
}

func TestARemovedAdminsSSHKeyIsDeletedAfterARekey(t *testing.T) {
	for _, recorded := range []bool{true, false} {
		p := newSharedPath(t)
		if !recorded {
			p.memory.DropHomeKeys()
		}
		seen, _ := p.want("update recipients/shop, delete ssh-key/first", "", p.people[0])

		check(seen.s.Vault().Rekey(must(seen.s.Bundle())))
		p.want("delete ssh-key/first", "", p.people[0])
		p.record(p.people[0]) // and the deletion fails
		p.want("delete ssh-key/first", "", p.people[0])
	}
}
