package restore

import (
	"cmp"
	"slices"
	"strings"

	"bastide/internal/backup/moment"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/secrets"
)

// Choice contains the flags that choose the data. Every kind of restore has them.
type Choice struct {
	File, ID, At string // each names an etcd snapshot
	Point        string // names a restore point, so that volumes and databases are restored too
	From         string // the store of snapshots
	NoDigest     bool   // the file is a copy from a member's disk
	Continue     bool   // only continue an unfinished restore, and never begin one
	Partial      bool   // continue although some data cannot be restored
}

// ReadForPart is Options.read for a restore inside the running cluster.
func (o *Choice) ReadForPart(e *estate.Estate) error {
	o.normalise()
	return Options{Choice: *o}.check(e, false)
}

// read normalises the flags, and refuses those that contradict each other.
func (o *Options) read(e *estate.Estate) error {
	if o.Rebuild != "" {
		o.Rebuild = strings.TrimSuffix(o.Rebuild, "/")
		o.Point = cmp.Or(o.Point, moment.Latest)
		o.From = secrets.FromReplica
	}

	o.normalise()
	return o.check(e, o.Database == "")
}

func (o *Choice) normalise() {
	o.ID = moment.ID(o.ID)
	o.Point = moment.ID(o.Point)
	if o.ID == moment.Latest && o.At == "" && o.Point == "" {
		o.ID = ""
		o.At = moment.Latest
	}
}

// check refuses flags that are invalid, or that contradict each other.
func (o Options) check(e *estate.Estate, ofCluster bool) error {
	named := slices.DeleteFunc([]string{o.ID, o.At, o.File}, func(text string) bool { return text == "" })
	if len(named) > 1 {
		return outcome.Refuse("nothing was restored", "--snapshot, --at and --file each name a snapshot",
			"choose one of them")
	}

	if o.Continue && o.Named() && ofCluster {
		return outcome.Refuse("nothing was restored", "--continue uses the data that the unfinished restore has chosen",
			"leave out either --continue, or the flag that names other data")
	}

	namesSnapshot := o.ID != "" || o.File != ""
	if o.Point != "" && namesSnapshot {
		return outcome.Refuse("nothing was restored", "--point and --rebuild choose the etcd snapshot themselves",
			"leave out --snapshot and --file")
	}
	if o.Point != "" && o.Point != moment.Latest && o.At != "" {
		return outcome.Refuse("nothing was restored", "--point and --at each choose a point",
			"leave out --at, or write --point latest")
	}

	loadsDumps := o.Point != "" || o.Database != ""
	if o.NoTrial && len(named) > 0 && !loadsDumps {
		return outcome.Refuse("nothing was restored", "--no-trial is only for a point or a database", "leave it out")
	}
	if o.NoDigest && o.File == "" {
		return outcome.Refuse("nothing was restored", "--no-digest is only for --file",
			"name the file, or leave the flag out")
	}

	for _, node := range o.Lost {
		inControlPlane := slices.ContainsFunc(e.Nodes(), func(n estate.Node) bool {
			return n.Name == node && n.Role == estate.RoleControlPlane
		})
		if !inControlPlane {
			return outcome.Refuse("nothing was restored", "--lost names "+node+", which is not a control plane node of "+e.Name,
				advice.Sayf("`%s` shows their names", advice.Bastide("status", advice.Env)))
		}
	}

	if _, ok := moment.Parse(o.At); !ok && o.At != "" && o.At != moment.Latest {
		return outcome.Refuse("nothing was restored", "--at does not understand "+o.At,
			"write a time such as 2026-12-24T12:00, which means UTC, or 2026-12-24T13:00+01:00")
	}

	return operation.RefuseFrozen(e, o.Lost...)
}

// Named reports whether the user has chosen the data with a flag.
func (o Choice) Named() bool { return o.File != "" || o.ID != "" || o.At != "" || o.Point != "" }

// FromReplica reports whether the data comes from the replica.
func (o Choice) FromReplica() bool { return o.From == secrets.FromReplica }
