package blueprint

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// Postgres is the managed PostgreSQL instance. Its only endpoint is in the private network.
type Postgres struct {
	Name             string
	Network          string // step
	Engine           string // empty if the file takes that of the instance; see NewEngine
	Type             string
	HighAvailability bool
	Size             estate.Size
	IOPS             int
	Backup           BackupSchedule
	Settings         map[string]string
	PublicEndpoints  int // number of endpoints outside the private network; none are wanted
	// Encrypted is only used at creation: for an instance that exists, the change takes hours and cannot be undone.
	Encrypted bool
	// FirstUser is only used at creation, because Scaleway creates no instance without a user.
	FirstUser string
	// Address is where it listens, once it exists. Scaleway chooses it.
	Address netip.AddrPort
}

// BackupSchedule is how often Scaleway backs up a database, and how long it keeps backups.
type BackupSchedule struct {
	Disabled             bool
	EveryHours, KeepDays int
}

func (s BackupSchedule) String() string {
	if s.Disabled {
		return "off"
	}
	return fmt.Sprintf("every %d h, kept %d days", s.EveryHours, s.KeepDays)
}

type PostgresDatabase struct{ Postgres string } // step

// PostgresSecret is the secret with a user's password.
type PostgresSecret struct {
	Name        string // the user's name
	Path        string // such as /bastide/staging/postgres
	Type        string
	Description string
	// Protected secrets cannot be deleted. None is wanted, because it would stop destroy half way.
	Protected bool
}

// PostgresUser is a database user. Its password is stored in the database and in Secret Manager,
// and nowhere else. Each has a version, which is compared with the file's passwordVersion.
type PostgresUser struct {
	Postgres   string // step
	Store      string // step of the secret with the password
	Admin      bool
	Database   int               // version of the password in the database; 0 if bastide has not set one
	Secret     int               // version of the password in Secret Manager; 0 if there is none
	Doubt      string            // what is wrong with the version in Secret Manager, such as "disabled"
	Privileges map[string]string // by database, without those that the user may not use
	// For applications that connect with the secret.
	Login   string // database
	Address string // of the instance; empty if it is correct
}

// AccessPrivate means that only users with rights in the project, or named by the bucket's policy,
// have access.
const AccessPrivate = "private"

// Bucket is a bucket of the application.
type Bucket struct {
	Access     string // AccessPrivate, or what makes it public
	Versioning string
	Tags       map[string]string
	Lifecycle  []string // one rule each, in canonical form
	CORS       []string // one rule each, in canonical form
}

// Registry is a namespace of the container registry.
type Registry struct {
	Public      bool
	Description string
	ForPod      bool // it has the image of maintain's pod, and none of the user's

	Endpoint string `json:",omitempty"` // HOST/NAME, once it exists; Scaleway chooses the host
}

// Kind tells the pod's namespace from that of services.registry.
func (s Registry) Kind() Kind {
	if s.ForPod {
		return KindPodRegistry
	}
	return KindRegistry
}

// Secret is a secret in Secret Manager. bastide never reads its content.
type Secret struct {
	Name      string // such as session-key
	Path      string // such as /app
	Type      string
	Tags      []string
	Protected bool
}

// EdgeIP is a public address for load balancers.
type EdgeIP struct {
	Zone string
	// Address is assigned by Scaleway; invalid in a desired spec.
	Address netip.Addr
	// Balancer is the ID of the load balancer that uses the address, if any; not compared.
	Balancer string
}

// DNSRecord is the set of records with one name and type.
type DNSRecord struct {
	Zone string
	Type string // A
	TTL  int    // seconds
	// Targets are the steps whose addresses it has.
	Targets []string
	Values  []string
	Nodes   []string // of the edge, if the targets are their addresses; not compared
	Check   string   // the URL by which Scaleway checks each address; empty for plain records
	Host    bool     // it is one of edge.hosts
}

// KeepsCheck reports whether a record keeps the health check that it has, or only drops that of a single address.
func (r DNSRecord) KeepsCheck(have DNSRecord) bool {
	return r.Check == have.Check || (r.Check == "" && len(r.Nodes) == 1)
}

func (Postgres) Kind() Kind         { return KindPostgres }
func (PostgresDatabase) Kind() Kind { return KindPostgresDatabase }
func (PostgresSecret) Kind() Kind   { return KindPostgresSecret }
func (PostgresUser) Kind() Kind     { return KindPostgresUser }
func (Bucket) Kind() Kind           { return KindBucket }
func (Secret) Kind() Kind           { return KindSecret }
func (EdgeIP) Kind() Kind           { return KindEdgeIP }
func (DNSRecord) Kind() Kind        { return KindDNSRecord }

// NewEngine is the engine of an instance that has to be created.
func (s Postgres) NewEngine() string { return cmp.Or(s.Engine, estate.NewPostgresEngine) }

func (s Postgres) Attributes() []Attribute {
	return []Attribute{
		routine("name", s.Name), inPlace("network", s.Network), inPlace("engine", s.NewEngine()),
		inPlace("type", strings.ToUpper(s.Type)), inPlace("high availability", fmt.Sprint(s.HighAvailability)),
		grow("size", s.Size.String()), inPlace("iops", fmt.Sprint(s.IOPS)),
		inPlace("backup", s.Backup.String()), inPlace("settings", pairs(s.Settings)),
		inPlace("public endpoints", fmt.Sprint(s.PublicEndpoints)),
	}
}

func (s PostgresDatabase) Attributes() []Attribute {
	return []Attribute{fixed("instance", s.Postgres)}
}

func (s PostgresSecret) Attributes() []Attribute {
	return []Attribute{routine("name", s.Name), inPlace("path", s.Path), fixed("type", s.Type), routine("description", s.Description),
		routine("protected", fmt.Sprint(s.Protected))}
}

// These attributes of a PostgresUser are the versions of its password.
const (
	PasswordInDatabase = "password in the database"
	PasswordInSecret   = "password in the secret"
)

func (s PostgresUser) Attributes() []Attribute {
	kept := version(s.Secret)
	if s.Doubt != "" {
		kept += ", " + s.Doubt
	}
	address := s.Address
	if address == "" {
		address = "that of the instance"
	}
	return []Attribute{
		fixed("instance", s.Postgres), inPlace("admin", fmt.Sprint(s.Admin)),
		inPlace(PasswordInDatabase, version(s.Database)), inPlace(PasswordInSecret, kept),
		inPlace("database in the secret", s.Login), inPlace("address in the secret", address),
		inPlace("privileges", pairs(s.Privileges)),
	}
}

func (s Bucket) Attributes() []Attribute {
	return []Attribute{
		inPlace("access", s.Access), inPlace("versioning", s.Versioning), inPlace("tags", pairs(s.Tags)),
		inPlace("lifecycle", strings.Join(s.Lifecycle, "; ")), inPlace("cors", strings.Join(s.CORS, "; ")),
	}
}

func (s Registry) Attributes() []Attribute {
	return []Attribute{inPlace("public", fmt.Sprint(s.Public)), inPlace("description", s.Description)}
}

func (s Secret) Attributes() []Attribute {
	return []Attribute{
		inPlace("name", s.Name), inPlace("path", s.Path), fixed("type", s.Type),
		inPlace("tags", strings.Join(slices.Sorted(slices.Values(s.Tags)), " ")),
		inPlace("protected", fmt.Sprint(s.Protected)),
	}
}

func (s EdgeIP) Attributes() []Attribute {
	return []Attribute{fixed("zone", s.Zone), assigned("address", s.Address)}
}

func (s DNSRecord) Attributes() []Attribute {
	values := Attribute{Name: "values", Value: strings.Join(slices.Sorted(slices.Values(s.Values)), " "), Mutable: InPlace}
	if len(s.Values) == 0 {
		values.Unknown = "the address of " + strings.Join(s.Targets, " and ") + " is not known yet"
	}
	return []Attribute{fixed("zone", s.Zone), fixed("type", s.Type), inPlace("ttl", fmt.Sprint(s.TTL)), values,
		routine("health check", s.Check), routine("host", fmt.Sprint(s.Host))}
}

func version(n int) string {
	if n == 0 {
		return "none"
	}
	return fmt.Sprint(n)
}

// pairs formats a map as one line, sorted by key.
func pairs(m map[string]string) string {
	var out []string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		out = append(out, k+"="+m[k])
	}
	return strings.Join(out, " ")
}
