// Package surface lists what the search does with each field of the file and each command. Its test compares these
// lists with the product, so a new field or command cannot stay out of the search unnoticed.
package surface

// Edits are the changes of the file, by the name that a script gives them. Each has some versions, which are JSON merge
// patches written as YAML. The player replaces $KEY with a new recipient, $SECONDS with a new number, and $SHOP with
// the add-on of the applications, if the estate has it.
var Edits = map[string][]string{
	"points": {
		"backup: {points: {every: 24h, keep: 4, daily: 6, weekly: 4, check: 48h}}",
		"backup: {points: {every: 24h, keep: 1, daily: 0, weekly: 0}}",
		"backup: {points: {every: 12h, keep: 5, daily: 1, weekly: 3}}",
	},
	"copies": {
		"backup: {copies: {every: 24h, keep: 4, daily: 5, weekly: 2, check: 48h}}",
		"backup: {copies: {every: 24h, keep: 1, daily: null, weekly: null}}",
	},
	"snapshots": {
		"{backup: {etcd: {every: 6h, keep: {last: 1, daily: 1, weekly: 1}}}, maintenance: {snapshots: true}}",
		"{backup: {etcd: null}, maintenance: {snapshots: false}}",
	},
	"dumps":   {"backup: {postgres: false}", "backup: {postgres: true}"},
	"bucket":  {"store: {bucket: staging-new}"},
	"replica": {"store: {replica: {endpoint: 'https://s3.example.net', region: eu-west-1, bucket: copies-new}}"},

	"add-on": {"addons: {manifests: [$SHOP {name: queue, files: [queue.yaml]}]}", "addons: {manifests: [$SHOP]}"},
	"replicas": {
		"addons: {manifests: [$SHOP {name: queue, files: [queue.yaml]}]}",
		"addons: {manifests: [$SHOP {name: queue, files: [no-replicas.yaml]}]}",
	},
	"add-on-name": {
		"addons: {manifests: [$SHOP {name: jobs, files: [queue.yaml]}]}",
		"addons: {manifests: [$SHOP {name: queue, files: [queue.yaml]}]}",
	},
	"keep-deleted": {
		"addons: {storage: {keepDeleted: 168h}}",
		"addons: {storage: {keepDeleted: never}}",
		"addons: {storage: {keepDeleted: 48h}}",
	},
	"base":      {"{extends: base.yaml, kubernetes: null, controlPlane: null, pools: null}"},
	"pod":       {"maintenance: {pod: {every: $SECONDSs}}"},
	"recipient": {"secrets: {recipients: [$KEY]}"},
	"protected": {"protected: true", "protected: false"},
	"network":   {"network: {cidr: 172.16.8.0/22}", "network: {mode: public}"},
	"address":   {"network: {edgeAddress: reserved}", "network: {edgeAddress: none}"},
	"pool": {
		"pools: [{name: web, count: 1, type: PLAY2-MICRO}, {name: more, count: 1, type: PLAY2-NANO}]",
		"pools: [{name: web, count: 1, type: PLAY2-MICRO}]",
	},

	"instance": {
		"services: {postgres: {type: DB-DEV-M, volume: {size: 20GB, iops: 15000}, settings: {max_connections: '90'}}}",
		"services: {postgres: {highAvailability: true, encrypted: true, backup: {everyHours: 48, keepDays: 1}}}",
		"services: {postgres: {engine: PostgreSQL-17}}",
		"services: {postgres: {backup: {disabled: true, everyHours: null, keepDays: null}}}",
	},
	"databases": {"services: {postgres: {databases: [app, other]}}", "services: {postgres: {databases: [app]}}"},
	"user": {
		"services: {postgres: {users: [{name: app, passwordVersion: $SECONDS, namespaces: [default]}]}}",
		"services: {postgres: {users: [{name: app, passwordVersion: $SECONDS, admin: true, privileges: {app: all}}]}}",
	},
}

// Commands are the steps that are one command line. ENV is the checkout, and POINT the point that the step names.
var Commands = map[string]string{
	"status":   "status ENV",
	"maintain": "maintain ENV",
	"up":       "up ENV",
	"upgrade":  "upgrade ENV",
	"backup":   "backup create ENV",
	"copy":     "backup copy ENV",
	"check":    "backup check ENV",
	"delete":   "backup delete ENV POINT",
	"snapshot": "etcd snapshot ENV",
	"inspect":  "etcd check ENV",
	"reboot":   "node reboot ENV staging-web-1",
	"rekey":    "secrets rekey ENV",
}

// DeletedData are the values of destroy's --delete-data after which a point still has to restore.
var DeletedData = []string{"", "postgres", "buckets,registry,secrets"}
