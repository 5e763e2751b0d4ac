package team_test

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/team"
)

func (k keys) stray(name string) plan.Stray {
	return plan.Stray{Kind: blueprint.KindSSHKey, Step: "ssh-key/" + name, Name: name, Spec: blueprint.SSHKey{PublicKey: k.ssh}}
}

func TestASecondAdminDeletesOnlySSHKeysThatWereRemoved(t *testing.T) {
	me := newKeys()
	ben := newKeys()
	ada := newKeys()
	admin := me.as("me", "admin")
	people := []string{admin, ben.as("ben", "admin"), ada.as("ada", "reader")}
	p := newPlace(t, me, people...)
	p.memory = &team.Memory{}
	p.edit = func(e *estate.Estate) { e.Admin.SSHKeys = []string{"~/.ssh/id_ed25519.pub"} }
	p.up("create credentials/ada", "", people...)

	const stays = "the SSH key first stays"
	first := newKeys().stray("first")
	p.strays = []plan.Stray{first}
	p.want("", stays, people...)

	p.strays = []plan.Stray{first, ada.stray("ada")}
	p.want("delete ssh-key/ada, delete credentials/ada", stays, people[:2]...)

	p.strays = nil
	p.record(people...)
	p.strays = []plan.Stray{first, ben.stray("stolen")}
	ben.ssh = newKeys().ssh
	p.want("delete ssh-key/stolen", stays, admin, ben.as("ben", "admin"), people[2])

	p.strays = []plan.Stray{first} // it may be that of the admin who leaves
	p.want("update recipients/shop, delete ssh-key/first", "", admin, people[2])
}
