package estate

// Services are the managed services next to the cluster.
type Services struct {
	// A managed PostgreSQL instance, which only the private network can reach.
	Postgres *Postgres `yaml:"postgres"`
	// The application's buckets.
	Buckets []Bucket `yaml:"buckets"`
	// A container registry namespace.
	Registry *Registry `yaml:"registry"`
	// Secrets in Secret Manager. bastide creates them, but you store their values.
	Secrets []SecretContainer `yaml:"secrets"`
}

// NewPostgresEngine is the engine of a new instance, unless the file names one.
const NewPostgresEngine = "PostgreSQL-17"

// Postgres is a managed PostgreSQL instance.
type Postgres struct {
	// The PostgreSQL version. Raising it upgrades the database. Default: that of the existing instance, or else of the
	// newest dump in a restore point, or else `PostgreSQL-17`.
	Engine string `yaml:"engine"`
	// The node type, such as `DB-DEV-S`.
	Type string `yaml:"type" estate:"required,example=DB-DEV-S"`
	// Adds a standby node, which you cannot remove later.
	HighAvailability bool `yaml:"highAvailability"`
	// Encrypts a new instance, but not its logical backups. For an existing instance, `plan` prints the command that
	// encrypts it. Default: `true`.
	Encrypted bool `yaml:"encrypted"`
	// The database's volume.
	Volume DatabaseVolume `yaml:"volume"`
	// Scaleway's automatic backups, which bastide cannot restore. They are separate from the dumps of
	// `backup.postgres`.
	Backup DatabaseBackup `yaml:"backup"`
	// PostgreSQL settings, such as `max_connections`. If you remove a setting, the database keeps its last value.
	Settings map[string]string `yaml:"settings"`
	// The names of the databases, each of up to 63 lower-case letters, digits, `-` and `_`.
	Databases []string `yaml:"databases"`
	// The database users. The instance is created with the first one. Default: at least one is required.
	Users []DatabaseUser `yaml:"users"`
}

// DatabaseVolume is the block storage of a managed database.
type DatabaseVolume struct {
	// The volume's size in whole GB, from 5GB to 10TB. It cannot shrink.
	Size Size `yaml:"size" estate:"default=10GB"`
	// The volume's IOPS.
	IOPS int `yaml:"iops" estate:"default=5000"`
}

// DatabaseBackup is Scaleway's automatic backup of a managed database.
type DatabaseBackup struct {
	// The hours between two automatic backups.
	EveryHours int `yaml:"everyHours" estate:"default=24"`
	// For how many days Scaleway keeps an automatic backup.
	KeepDays int `yaml:"keepDays" estate:"default=7"`
	// Switches the automatic backups off.
	Disabled bool `yaml:"disabled"`
}

// DatabaseUser is a user of the database. bastide makes the password and keeps
// it in Secret Manager and the database, and in the namespaces that the user lists.
type DatabaseUser struct {
	// The user's name, with the same rules as database names.
	Name string `yaml:"name" estate:"required,example=app"`
	// Allows the user to create databases and roles.
	Admin bool `yaml:"admin"`
	// Increase this number to generate a new password.
	PasswordVersion int `yaml:"passwordVersion" estate:"default=1"`
	// The user's privileges, keyed by database: `all`, `readwrite`, `readonly`, `none`, or `custom`, which leaves them
	// to SQL. A database that you leave out gets `none`. Default: `all` on every database; required with tenants.
	Privileges map[string]string `yaml:"privileges"`
	// The namespaces in which bastide creates the Secret `postgres-USER` with the login.
	Namespaces []string `yaml:"namespaces"`
}

// CustomRights is what Scaleway reports for rights that match none of its permissions, as after a new table or a
// REVOKE. In the file, it leaves a user's rights in a database to SQL.
const CustomRights = "custom"

// Bucket is a bucket of Object Storage. Names are unique among all customers.
type Bucket struct {
	// The bucket's name. It must be unique across all Scaleway customers, and cannot contain dots.
	Name string `yaml:"name" estate:"required,example=staging-app"`
	// Whether the bucket keeps old versions of objects.
	Versioning string `yaml:"versioning" estate:"default=enabled"`
	// Your own tags, in addition to bastide's.
	Tags map[string]string `yaml:"tags"`
	// Rules that delete old data. Each needs one of the fields that end in `Days`.
	Lifecycle []LifecycleRule `yaml:"lifecycle"`
	// Rules that let browsers access the bucket.
	CORS []CORSRule `yaml:"cors"`
}

// LifecycleRule lets objects of a bucket expire.
type LifecycleRule struct {
	// The rule's name, which is unique in the bucket.
	Name string `yaml:"name" estate:"required,example=old-logs"`
	// Limits the rule to objects whose keys begin with this prefix.
	Prefix string `yaml:"prefix"`
	// The days until an object is deleted. Default: never.
	ExpireDays int `yaml:"expireDays"`
	// The days until a non-current version is deleted. Default: never.
	OldVersionDays int `yaml:"oldVersionDays"`
	// The days until an incomplete upload is deleted. Default: never.
	AbortDays int `yaml:"abortDays"`
}

// CORSRule lets browsers use a bucket.
type CORSRule struct {
	// The allowed origins. Each can contain one `*` wildcard.
	Origins []string `yaml:"origins" estate:"required,example=[https://app.example.org]"`
	// The allowed methods.
	Methods []string `yaml:"methods" estate:"required,example=[GET]"`
	// The allowed request headers.
	Headers []string `yaml:"headers"`
	// The response headers that scripts can read.
	ExposeHeaders []string `yaml:"exposeHeaders"`
	// How long browsers cache the preflight response. Default: `0`.
	MaxAgeSeconds int `yaml:"maxAgeSeconds"`
}

// Registry is a namespace of the container registry. Names are unique among all
// customers in the region.
type Registry struct {
	// The namespace's name. It must be unique across all customers in the region.
	Name string `yaml:"name" estate:"required,example=staging"`
	// The namespace's description, to which bastide adds the cluster's tag.
	Description string `yaml:"description"`
	// Allows anyone to pull images.
	Public bool `yaml:"public"`
}

// SecretContainer is a secret of Secret Manager without its content.
type SecretContainer struct {
	// The secret's path and name, such as `app/session-key`. The folder `bastide` is reserved.
	Name string `yaml:"name" estate:"required,example=app/session-key"`
	// The secret's type.
	Type string `yaml:"type" estate:"default=opaque"`
	// Your own tags, in addition to bastide's.
	Tags []string `yaml:"tags"`
	// Makes Scaleway and `destroy` refuse to delete the secret.
	Protected bool `yaml:"protected"`
}

// SecretsKey puts an API key into the cluster, for a program such as External Secrets. The key reads
// services.secrets and the passwords of the database.
type SecretsKey struct {
	// The Secret's namespace. bastide creates it if no add-on defines it.
	Namespace string `yaml:"namespace" estate:"required,example=external-secrets"`
	// The Secret's name.
	Name string `yaml:"name" estate:"required,example=scaleway"`
	// The Secret Manager secret from which bastide copies the API key. Default: `NAME-secrets`.
	Key string `yaml:"key"`
}

// DNS are records that point at the estate.
type DNS struct {
	// An existing DNS zone at Scaleway.
	Zone string `yaml:"zone" estate:"required,example=example.org"`
	// The name of a record that points to the Kubernetes API: the load balancer, or the public control plane nodes. It
	// is relative to the zone, whose apex is `@`.
	API string `yaml:"api"`
	// The name of a record that points to `network.edgeAddress` or to the edge nodes. `*` matches any name.
	Edge string `yaml:"edge"`
	// For how many seconds clients may cache the records. The edge of a public cluster always uses 60 if it serves
	// hosts.
	TTL int `yaml:"ttl" estate:"default=300"`
}
