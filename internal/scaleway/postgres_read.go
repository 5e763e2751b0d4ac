package scaleway

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"bastide/internal/outcome/advice"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// postgresFound is an instance with what is on it.
type postgresFound struct {
	*rdb.Instance
	// closed says that the instance did not show what is on it, as it does not
	// while it is busy with some changes.
	closed     bool
	unread     error
	databases  []*rdb.Database
	users      []*rdb.User
	privileges []*rdb.Privilege
}

func (c *Cloud) findPostgres(ctx context.Context, f *found) error {
	var err error
	if f.instances, err = c.resources().ListPostgres(ctx, nil); err != nil {
		return err
	}
	if c.estate.Services.Postgres == nil && c.markTags() != nil { // otherwise one that lost its mark matters
		f.instances = slices.DeleteFunc(f.instances, func(i *rdb.Instance) bool {
			return !c.marked(i.Tags) && !isHolder(i) && !isLeftBy(c, i)
		})
	}
	for _, i := range f.instances {
		if c.marked(i.Tags) {
			f.databases = append(f.databases, &postgresFound{Instance: i})
		}
	}
	return api.Together(ctx, len(f.databases), func(ctx context.Context, i int) error {
		f.databases[i].unread = c.lookInside(ctx, f.databases[i])
		if len(f.databases) == 1 {
			return f.databases[i].unread
		}
		return nil // it may be a copy
	})
}

// lookInside reads what is on an instance, unless it has nothing yet or shows
// nothing at the moment.
func (c *Cloud) lookInside(ctx context.Context, i *postgresFound) error {
	switch i.Status {
	case rdb.InstanceStatusProvisioning, rdb.InstanceStatusDeleting:
		return nil
	}
	err := api.All(ctx,
		into(&i.databases, func(ctx context.Context) ([]*rdb.Database,
			error) {
			return c.resources().ListDatabases(ctx, i.ID)
		}),
		into(&i.users, func(ctx context.Context) ([]*rdb.User, error) { return c.resources().ListDatabaseUsers(ctx, i.ID) }),
		into(&i.privileges, func(ctx context.Context) ([]*rdb.Privilege,
			error) {
			return c.resources().ListPrivileges(ctx, i.ID)
		}),
	)
	if api.Busy(err) || api.NotFound(err) && i.Status != rdb.InstanceStatusReady {
		i.closed = true
		return nil
	}
	return err
}

// findPasswords reads what versions the secrets with passwords have. The
// passwords themselves are not read.
func (c *Cloud) findPasswords(ctx context.Context, f *found) error {
	var ids []string
	for _, s := range f.secrets {
		if c.marked(s.Tags) && c.isPassword(s) && s.DeletionRequestedAt == nil {
			ids = append(ids, s.ID)
		}
	}
	versions, err := api.Each(ctx, ids, c.resources().ListSecretVersions)
	f.passwords = map[string][]passwordVersion{}
	for i, id := range ids {
		f.passwords[id] = passwordVersions(versions[i])
	}
	if err == nil {
		f.given = givenAddress(slices.Concat(versions...))
	}
	return err
}

// givenAddress returns the database's host and port in the newest password that bastide has stored, which applications
// read. It is empty if there is none.
func givenAddress(versions []*secret.SecretVersion) (hostPort string) {
	var newest time.Time
	for _, v := range versions {
		var p passwordVersion
		p.read(orZero(v.Description))
		if p.ours && !orZero(v.CreatedAt).Before(newest) {
			hostPort = p.address
			newest = orZero(v.CreatedAt)
		}
	}
	return hostPort
}

// isPassword says whether a secret of the estate is for a user's password: by the
// tag that says so, or without one by its place.
func (c *Cloud) isPassword(s *secret.Secret) bool {
	step := stepOf(s.Tags)
	if step == "" {
		kind, _ := c.placeOf(s)
		return kind == blueprint.KindPostgresSecret
	}
	return strings.HasPrefix(step, string(blueprint.KindPostgresSecret)+"/")
}

// postgres brings instances with their databases.
func (r *reader) postgres() {
	for _, i := range r.f.databases {
		r.instance(i)
	}
	step := databaseStepOf(r.Cloud)
	for _, i := range r.f.instances {
		other := tagged(i.Tags, blueprint.TagEstate)
		if i.Name == step.Name && other != "" && !r.marked(i.Tags) && i.Status != rdb.InstanceStatusDeleting {
			r.inTheWay(step.ID, r.elses(fmt.Sprintf("the database instance %s (%s)", i.Name, i.ID), other))
		}
	}
}

func (r *reader) postgresSecrets() {
	for _, s := range r.f.secrets {
		if r.marked(s.Tags) && r.isPassword(s) && s.DeletionRequestedAt == nil {
			it := Item{Step: stepOf(s.Tags), Name: s.Path + "/" + s.Name, CloudID: s.ID, Status: string(s.Status), Settled: true,
				Created: orZero(s.CreatedAt), left: r.leftPassword(stepOf(s.Tags), s.ID), Spec: blueprint.PostgresSecret{Name: s.Name, Path: s.Path,
					Type: string(s.Type), Description: orZero(s.Description), Protected: s.Protected}}
			if s.Status == secret.SecretStatusLocked {
				it.Broken = "Scaleway locked it"
			}
			r.add(it)
		}
	}
}

// postgresUsers come last: each needs its instance and its secret.
func (r *reader) postgresUsers() {
	for _, i := range r.f.databases {
		if step := stepOf(i.Tags); step != "" && i.Status != rdb.InstanceStatusDeleting {
			r.databaseUsers(i)
		}
	}
}

func (r *reader) instance(i *postgresFound) {
	step := stepOf(i.Tags)
	v := resources.PostgresVerdict(i.Instance)
	it := Item{Step: step, Name: i.Name, CloudID: i.ID, Status: string(i.Status), Settled: v.Done, Broken: v.Failed,
		Created: orZero(i.CreatedAt)}
	network := ""
	for _, n := range r.f.networks {
		if _, ours := r.refs[n.ID]; !ours {
			continue
		}
		if inside, _ := within(i.Instance, n.ID); inside != nil {
			network = n.ID
			if inside.IP != nil {
				it.at, _ = netip.AddrFromSlice(*inside.IP)
				it.at = it.at.Unmap()
			}
		}
	}
	_, others := within(i.Instance, network)
	spec := postgresSpec(i.Instance)
	spec.Network = r.refs.step(network)
	spec.Address = addressOfPostgres(i.Instance, network)
	spec.PublicEndpoints = len(others)
	it.Spec = spec
	it.engine = engineFactsOf(r.f, i.Instance)
	if p := r.estate.Services.Postgres; p != nil && p.Encrypted && !orZero(i.Encryption).Enabled {
		it.todo = fmt.Sprintf(
			"the database %s is not encrypted, because only a new one gets services.postgres.encrypted. "+
				"Scaleway can copy it to an "+
				"encrypted volume; that takes about an hour for 100 GB, ends with some seconds of downtime, "+
				"and cannot be undone: %s", i.Name, encryptCommand(i.Instance))
	}
	r.add(it)
	if i.closed && step != "" {
		r.inv.closed = string(i.Status)
	}
	for _, d := range i.databases {
		if slices.Contains(r.fileDatabases(), d.Name) {
			r.add(Item{Step: blueprint.ID(blueprint.KindPostgresDatabase, d.Name), Name: d.Name, CloudID: i.ID + "/databases/" + d.Name,
				Settled: true, Created: it.Created, Spec: blueprint.PostgresDatabase{Postgres: step}, on: i.ID})
		}
	}
	r.leftDatabases(i, step)
}

// postgresSpec is an instance in the blueprint's terms, without its endpoints.
func postgresSpec(i *rdb.Instance) blueprint.Postgres {
	return blueprint.Postgres{Name: i.Name, Engine: i.Engine, Type: i.NodeType, HighAvailability: highlyAvailable(i),
		Size: estate.Size(resources.SizeOf(i)), IOPS: iopsOfPostgres(i), Backup: backupOf(i), Settings: settingsOf(i),
		Encrypted: orZero(i.Encryption).Enabled}
}

// databaseUsers brings the users that the file names or that bastide gave a
// password once. Others are not bastide's business.
func (r *reader) databaseUsers(i *postgresFound) {
	if i.closed {
		return
	}
	tags := passwordTags(i.Tags)
	there := map[string]*rdb.User{}
	for _, u := range i.users {
		there[u.Name] = u
	}
	for _, name := range r.userNames(tags) {
		step := blueprint.ID(blueprint.KindPostgresUser, name)
		spec, state := blueprint.PostgresUser{}, passwordState{}
		if s := r.secretOf(name); s != nil {
			spec, state = halves(r.f.passwords[s.ID])
		}
		u := there[name]
		if u == nil && (!r.names(name) || tags[name] == 0 && spec.Secret == 0 && state == (passwordState{})) {
			continue // of one that the file does not name the tag may outlive it
		}
		spec.Postgres, spec.Privileges = r.refs.step(i.ID), map[string]string{}
		if u != nil {
			spec.Admin, spec.Database = u.IsAdmin, tags[name]
		}
		if spec.Address == privateAddress(i.Instance) {
			spec.Address = ""
		}
		for _, p := range i.privileges {
			if p.UserName == name && p.Permission != rdb.PermissionNone && slices.Contains(r.fileDatabases(), p.DatabaseName) {
				spec.Privileges[p.DatabaseName] = string(p.Permission)
			}
		}
		kept := []int{spec.Database} // by a secret that is brought back
		if s := r.secretOf(name); s != nil {
			kept = numbers(r.f.passwords[s.ID])
		} else if !r.comesBack(blueprint.ID(blueprint.KindPostgresSecret, name)) {
			kept = nil
		}
		r.add(Item{Step: step, Name: name, CloudID: i.ID + "/users/" + name, Settled: true, Created: orZero(i.CreatedAt), Spec: spec,
			password: state, kept: kept, on: i.ID, left: r.leftUser(i, name)})
	}
}

// userNames are those of the file, and those that bastide gave a password.
func (r *reader) userNames(tags map[string]int) []string {
	names := map[string]bool{}
	for name := range tags {
		names[name] = true
	}
	if p := r.estate.Services.Postgres; p != nil {
		for _, u := range p.Users {
			names[u.Name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// secretOf is the secret with the password of a user.
func (r *reader) secretOf(user string) *secret.Secret {
	for _, s := range r.f.secrets {
		if _, read := r.f.passwords[s.ID]; read && stepOf(s.Tags) == blueprint.ID(blueprint.KindPostgresSecret, user) {
			return s
		}
	}
	return nil
}

// postgresBeside compares an instance with the step that wants it. An engine or settings that
// the file does not name stay as they are.
func (inv *Inventory) postgresBeside(o *plan.Observed, it Item, have, want blueprint.Postgres) {
	settings := map[string]string{}
	for name := range want.Settings {
		if value, set := have.Settings[name]; set {
			settings[name] = value
		}
	}
	have.Settings, have.FirstUser = settings, want.FirstUser
	if want.Engine == "" {
		have.Engine = ""
	}
	o.Spec = have
	hadName := func(other Item) bool { return other.Name == want.Name }
	if i := slices.IndexFunc(it.copies, hadName); i >= 0 && have.Name != want.Name {
		o.Why = fmt.Sprintf("applications use this instance, and do not see data that only %s has",
			it.copies[i].CloudID)
	}
	switch {
	case it.Status == string(rdb.InstanceStatusDiskFull) && have.Size < want.Size:
		o.Broken = ""
	case o.Broken == "" && isNewer(have.Engine, want.Engine):
		o.Broken = fmt.Sprintf("the instance that applications use has %s, and the file says %s", have.Engine, want.Engine)
		o.Remedy = wayBack(it, want.Engine)
	case o.Broken == "" && have.HighAvailability && !want.HighAvailability:
		o.Broken = "it has a standby, the file says none, and Scaleway cannot remove it"
		o.Remedy = advice.Say("update your checkout, or write highAvailability: true in services.postgres")
	}
	if !equalBut(have, want) {
		o.Cost = plan.Brief
	}
	upgradeBeside(o, it, want, inv.UpgradesEngine)
}

// equalBut says whether nothing differs that interrupts connections.
func equalBut(have, want blueprint.Postgres) bool {
	have.Engine = want.Engine // see upgradeBeside
	have.Name, have.Backup, want.Backup = want.Name, blueprint.BackupSchedule{}, blueprint.BackupSchedule{}
	return fmt.Sprint(have.Attributes()) == fmt.Sprint(want.Attributes())
}

func (inv *Inventory) userBeside(o *plan.Observed, it Item, have, want blueprint.PostgresUser) {
	have.Store = want.Store
	o.Spec = have
	o.Broken = judgePassword(it, have, want)
	if have.Database > 0 && (have.Database != want.Database || !slices.Contains(it.kept, want.Database)) {
		o.Cost = plan.Brief // new connections need the new password
	}
}

// removePostgres deletes an instance with its databases and users as soon as it
// rests: while it is busy with a change it refuses.
func (c *Cloud) removePostgres(ctx context.Context, it Item) error {
	if _, err := api.Until(ctx, c.Caller,
		api.Wait{What: "the database instance " + it.Name, To: "finish its last change", Limit: resources.ForPostgres},
		c.resources().ReadPostgres(it.CloudID),
		func(i *rdb.Instance) api.Verdict {
			v := resources.PostgresVerdict(i)
			return api.Verdict{Done: v.Done || v.Failed != "" || i.Status == rdb.InstanceStatusDeleting, Status: v.Status}
		}); err != nil {
		return err
	}
	return gone(ctx, c, it, resources.ForPostgres, c.resources().ReadPostgres(it.CloudID), func() error {
		return errOf(c.databases.DeleteInstance(&rdb.DeleteInstanceRequest{Region: c.Region, InstanceID: it.CloudID}, scw.WithContext(ctx)))
	})
}

// encryptCommand calls the API itself: for enable-encryption alone, scw 2.70 says "Nothing to do!" and sends nothing.
// The key goes through a pipe, so that no list of processes shows it.
func encryptCommand(i *rdb.Instance) string {
	return `echo "X-Auth-Token: ${SCW_SECRET_KEY:-$(scw config get secret-key)}" | curl --fail-with-body -H @- --json '{"enable_encryption":true}' ` +
		`"${SCW_API_URL:-https://api.scaleway.com}"` +
		shell.Word("/rdb/v1/regions/"+string(i.Region)+"/instances/"+i.ID+"/upgrade")
}
