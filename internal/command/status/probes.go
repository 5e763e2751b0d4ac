package status

import (
	"context"

	"bastide/internal/addons"
	"bastide/internal/command/status/backlog"
	"bastide/internal/edge"
	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/reach"
	"bastide/internal/workload/spread"
)

// Probe is one of the readings that make up a status. It can fail while the others work.
type Probe struct {
	Name  string          // see problem.Gap
	Hides []problem.Cause // the problems that cannot be found without it

	// dependents names the checks that do not run if this one fails. It is optional.
	dependents func(*Status) []string

	// read fills the probe's own field of the objects. It is nil if the probe needs more than Kubernetes; the code
	// that reads it then calls [Status.Fail].
	read func(context.Context, cluster, *objects) error
}

// Probes lists the readings. Those of the backups and of Scaleway's products have problems of their own instead.
var Probes = []*Probe{
	versionProbe, hostsProbe, applicationsProbe, roundsProbe, lossProbe, deletedProbe, usageProbe, keysProbe,
	ExpiryProbe, peopleProbe, servedProbe, LockProbe, safeguardsProbe, backupSinceProbe, teamProbe,
	{
		Name: "the load balancers and volumes that the cluster uses",
		Hides: []problem.Cause{problem.LoadBalancerDeleted, problem.VolumeDeleted, problem.SnapshotDeleted,
			problem.VolumeStuck, problem.PointLate, problem.CopyLate, problem.BackupCheckLate},
		dependents: func(*Status) []string { return []string{deletedProbe.Name} },
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.uses, err = withAPI(ctx, c.connect, addons.ListUses)
			return err
		},
	},
	{
		Name:  "the volume attachments",
		Hides: []problem.Cause{problem.VolumeStuck},
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.attachments, err = withAPI(ctx, c.connect, listAttachments)
			return err
		},
	},
	{
		Name:  subjectDNS,
		Hides: []problem.Cause{problem.DNSDown},
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.dns, err = readDNS(ctx, c.connect)
			return err
		},
	},
	{
		Name: "the Ingresses",
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.unserved, err = edge.ReadUnservedIngresses(ctx, c.connect, c.Estate)
			return err
		},
	},
	{
		Name: "the nodes of replicated pods",
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.stacked, err = withAPI(ctx, c.connect, func(ctx context.Context, api *kube.Client) ([]string, error) {
				return spread.Warnings(ctx, api, c.Estate)
			})
			return err
		},
	},
	{
		Name:  "the work of the controllers",
		Hides: []problem.Cause{problem.ControllerFailing},
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.backlog, err = backlog.Read(ctx, c.connect, c.Estate)
			return err
		},
	},
	{
		Name:  "the pods of drained nodes",
		Hides: []problem.Cause{problem.WorkloadUnplaced},
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.unplaced, err = c.drainer.Unplaced(ctx)
			return err
		},
	},
	{
		Name:  "the CloudNativePG databases",
		Hides: []problem.Cause{problem.DatabaseFenced},
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.fenced, err = withAPI(ctx, c.connect, listFenced)
			return err
		},
	},
}

// These are the probes that other code refers to.
var (
	versionProbe = &Probe{
		Name: "the Kubernetes version",
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.version, err = withAPI(ctx, c.connect, reach.ServerVersion)
			return err
		},
	}

	hostsProbe = &Probe{
		Name:       "the hosts of the edge",
		Hides:      []problem.Cause{problem.HostUnserved, problem.PathOpen},
		dependents: func(st *Status) []string { return append(edge.GapNames(st.Survey.Estate), servedProbe.Name) },
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.edge, err = edge.CheckHosts(ctx, c.connect, c.HostCheck())
			return err
		},
	}

	applicationsProbe = &Probe{
		Name: "the Applications of Argo CD",
		Hides: []problem.Cause{problem.GitOpsStopped, problem.ApplicationStuck, problem.ApplicationDegraded,
			problem.ApplicationsPaused},
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			o.applications, err = ReadApplications(ctx, c.connect)
			return err
		},
	}

	roundsProbe = &Probe{
		Name:  "the maintenance pod",
		Hides: []problem.Cause{problem.PodLate, problem.PodFailing},
		read: func(ctx context.Context, c cluster, o *objects) (err error) {
			if watchesPod(c.Survey) {
				o.rounds, err = incluster.ReadRounds(ctx, c.connect)
			}
			return err
		},
	}

	lossProbe = &Probe{
		Name:  "the data of claims and databases",
		Hides: []problem.Cause{problem.ClaimLost, problem.DatabaseLost, problem.ClaimTerminating},
		read: func(ctx context.Context, c cluster, o *objects) error {
			o.claims = c.readClaims(ctx, c.Survey)
			return o.claims.Unread
		},
	}

	deletedProbe = &Probe{
		Name:  "the cluster's load balancers and volumes at Scaleway",
		Hides: []problem.Cause{problem.LoadBalancerDeleted, problem.VolumeDeleted, problem.SnapshotDeleted},
	}

	usageProbe = &Probe{
		Name:  "the usage of the claims",
		Hides: []problem.Cause{problem.ClaimFull, problem.ClaimInodes},
		dependents: func(st *Status) (names []string) {
			for _, n := range st.Kubernetes {
				names = append(names, usageOn(n.Name))
			}
			return names
		},
	}

	// LockProbe reads the estate's lock. Only maintain does that.
	LockProbe = &Probe{Name: "the estate's lock", Hides: []problem.Cause{problem.LockHeld}}

	backupSinceProbe = &Probe{Name: "the age of the backup job", Hides: []problem.Cause{problem.BackupLate}}

	servedProbe = &Probe{Name: "the record of the served hosts"}
	keysProbe   = &Probe{Name: "the API keys of the add-ons", Hides: []problem.Cause{problem.APIKeyRejected}}

	// ExpiryProbe asks IAM when API keys expire.
	ExpiryProbe = &Probe{Name: "the expiry of API keys", Hides: []problem.Cause{problem.Expired, problem.ExpiresSoon}}
	peopleProbe = &Probe{Name: "the expiry of people's credentials", Hides: ExpiryProbe.Hides}
	teamProbe   = &Probe{Name: "the record of removed keys", Hides: []problem.Cause{problem.KeyHasLeft}}
)

// withAPI runs one reading on a connection of its own.
func withAPI[T any](
	ctx context.Context, connect func() (*kube.Client, error), read func(context.Context, *kube.Client) (T, error),
) (none T, _ error) {
	api, err := connect()
	if err != nil {
		return none, err
	}
	defer api.Close()
	return read(ctx, api)
}
