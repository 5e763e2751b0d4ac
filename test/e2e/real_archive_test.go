//go:build linux && soak

package e2e

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	s3keys "github.com/minio/minio-go/v7/pkg/credentials"
	"mvdan.cc/sh/v3/shell"

	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

const archiveBucket = "shop-wal"

// archiveSettings make the database send its log to a bucket of the region. They replace a line of its manifest.
const archiveSettings = `  instances: 2
  env: [{name: AWS_CA_BUNDLE, value: /etc/ssl/certs/ca-certificates.crt}, {name: AWS_DEFAULT_REGION, value: fr-par}]
  backup:
    target: primary
    barmanObjectStore:
      destinationPath: s3://` + archiveBucket + `/
      endpointURL: https://s3.fr-par.scw.cloud
      s3Credentials: {accessKeyId: {name: archive, key: access}, secretAccessKey: {name: archive, key: secret}}
      data: {immediateCheckpoint: true}
`

const archiveKey = `---
apiVersion: v1
kind: Secret
metadata: {name: archive, namespace: shop}
stringData: {access: %s, secret: %s}
`

// archiving is an estate whose database archives its log with the real Barman.
type archiving struct{ operated }

func TestWALArchiveOnRealNodes(t *testing.T) {
	chart, _ := tier.Chart(t, "cloudnative-pg")
	program.Need(t, barmanArchiver)
	k := keep(t, 3, func(k keptEstate) { operated{k}.create(chart) })
	step := func(name string, play func(archiving)) {
		k.step(name, func(k keptEstate) { play(archiving{operated{k}}) })
	}

	step("start", archiving.start)
	step("point", func(a archiving) { a.keepsArchive(a.restorePoint) })
	step("namespace", func(a archiving) { a.keepsArchive(a.restoreNamespace) })
	step("claims and earlier volumes", archiving.restoreEarlierVolumes)
	step("without a new archive", archiving.overwritesArchive)
}

func (a archiving) start() {
	succeeds(a.t, metal.OfferImage(a.Stage.Region, "cloudnative-pg", a.operatorImage()))
	succeeds(a.t, metal.OfferImage(a.Stage.Region, "postgresql", a.withBarman(a.postgresImage())))
	a.bastide(0, "up", a.Stage.Env, "--yes")

	if exists, _ := a.objects().BucketExists(a.t.Context(), archiveBucket); !exists {
		succeeds(a.t, a.objects().MakeBucket(a.t.Context(), archiveBucket, minio.MakeBucketOptions{}))
	}

	manifest := strings.NewReplacer("MAJOR", a.postgresMajor(), "  instances: 2\n", archiveSettings).Replace(operatorDatabase)
	a.apply(manifest + fmt.Sprintf(archiveKey, a.Access.AccessKey, a.Access.SecretKey))
	a.keepsAllRows()
	a.archiveSegments(1)
}

func (a archiving) restorePoint() {
	a.loseServer("life-cp-1") // a real node cannot be reset
	a.fences("--point", "latest", "--confirm", "life")
}

func (a archiving) restoreNamespace() {
	a.kubectl("delete", "namespace", "shop")
	a.fences("--namespace", "shop", "--point", "latest", "--yes")
}

func (a archiving) restoreClaims() {
	a.fences("--namespace", "shop", "--claim", "pg-1", "--claim", "pg-2", "--point", "latest", "--confirm", "life")
}

// fences runs a restore, which has to say that it leaves the database fenced.
func (a archiving) fences(flags ...string) {
	said := a.bastide(0, append([]string{"restore", a.Stage.Env}, flags...)...)
	a.t.Log(said)
	a.says(said, "the database shop/pg is fenced", "verdict: incomplete")
}

// keepsArchive restores a point that the archive is ahead of, and follows the advice of status. The database then has to
// survive a failover, and the archive's earlier files have to be unchanged.
func (a archiving) keepsArchive(restore func()) {
	var earlier map[string]string
	a.goesBack(func() {
		a.archiveSegments(3)
		earlier = a.archivedFiles()

		restore()
		a.followStatus("patch")
		a.followStatus("annotate")
	})

	a.takeBaseBackup()
	a.archiveSegments(4)
	a.failOver()
	a.archiveSegments(1)

	a.hasUnchanged(earlier)
}

func (a archiving) hasUnchanged(earlier map[string]string) {
	a.t.Helper()
	if changed := a.changedSince(earlier); len(changed) > 0 {
		a.t.Errorf("these files of the archive have changed: %v", changed)
	}
	a.t.Logf("compared %d earlier files of the archive", len(earlier))
}

// restoreEarlierVolumes restores the claims, and then an etcd snapshot from before that.
func (a archiving) restoreEarlierVolumes() {
	snapshot := regexp.MustCompile(`20[0-9-]{8}T[0-9:]{8}Z`).FindString(a.bastide(0, "etcd", "snapshot", a.Stage.Env))
	a.keepsArchive(a.restoreClaims)
	earlier := a.archivedFiles()

	a.loseServer("life-cp-1")
	a.fences("--snapshot", snapshot, "--confirm", "life")
	a.followStatus("patch")
	a.followStatus("annotate")

	a.forget()
	a.keepsAllRows()
	a.archiveSegments(2)
	a.hasUnchanged(earlier)
}

// overwritesArchive shows the fault that the fence prevents: it lifts the fence without giving the database a new archive.
func (a archiving) overwritesArchive() {
	a.bastide(0, "backup", "create", a.Stage.Env)
	a.archiveSegments(3)
	earlier := a.archivedFiles()

	a.restoreClaims()
	a.kubectl("annotate", "--namespace=shop", "cluster/pg", "cnpg.io/fencedInstances-", "cnpg.io/reconciliationLoop-")
	a.archiveSegments(4)

	changed := a.changedSince(earlier)
	if len(changed) == 0 {
		a.t.Error("the restored primary has overwritten nothing, so the other steps prove nothing")
	}
	a.t.Logf("the restored primary has overwritten %v", changed)
}

// followStatus runs the command of kubectl that status advises, and fails unless it has this verb.
func (a archiving) followStatus(verb string) {
	a.t.Helper()
	said := a.bastide(1, "status", a.Stage.Env)
	found := regexp.MustCompile("`bastide (kubectl \\S+ " + verb + " [^`]+)`").FindStringSubmatch(said)
	if found == nil {
		a.t.Fatalf("status does not advise kubectl %s:\n%s", verb, said)
	}

	words, err := shell.Fields(found[1], nil)
	succeeds(a.t, err)
	a.kubectl(words[slices.Index(words, verb):]...)
}

func (a archiving) takeBaseBackup() {
	name := a.field("cluster/pg", "{.spec.backup.barmanObjectStore.serverName}", "--namespace=shop")
	a.apply("{apiVersion: postgresql.cnpg.io/v1, kind: Backup, metadata: {name: " + name + ", namespace: shop}, spec: {cluster: {name: pg}}}")

	hasEnded := func(phase string) bool { return phase == "completed" || phase == "failed" }
	a.says(a.await("the base backup", hasEnded, "get", "--namespace=shop", "backup/"+name, "--output=jsonpath={.status.phase}"), "completed")
}

// failOver deletes the primary's pod, and fails unless the standby takes over with all rows that were acknowledged before.
func (a archiving) failOver() {
	old, _ := a.primary()
	before := a.acknowledged()
	a.agreed(before[len(before)-1])

	a.kubectl("delete", "--namespace=shop", "pod/"+old)
	a.await("the failover", func(now string) bool { return !strings.Contains(now, old) },
		"get", "--namespace=shop", "cluster/pg", "--output=jsonpath={.status.currentPrimary}")

	a.forget() // replication is asynchronous, so a failover may lose the rows of its own moment
	after := a.acknowledged()
	a.contains(a.agreed(after[len(after)-1]), append(before, after...))
}

// archiveSegments lets the client write to some more segments of the log, and waits until the archive has them.
func (a archiving) archiveSegments(count int) {
	var last string
	for range count {
		a.acknowledged()
		last = strings.TrimSpace(a.kubectl(a.onPrimary("select pg_walfile_name(pg_switch_wal())")...))
	}

	isArchived := func(newest string) bool { return newest >= last }
	a.await("the segment "+last, isArchived, a.onPrimary("select last_archived_wal from pg_stat_archiver")...)
}

// onPrimary returns the arguments with which kubectl runs a query.
func (a archiving) onPrimary(query string) []string {
	instance, _ := a.primary()
	return []string{"exec", "--namespace=shop", "--container=postgres", instance, "--", "psql", "-Atc", query}
}

func (a archiving) objects() *minio.Client {
	client, err := minio.New(strings.TrimPrefix(a.Access.S3, "http://"), &minio.Options{Region: a.Access.Region,
		Creds: s3keys.NewStaticV4(a.Access.AccessKey, a.Access.SecretKey, ""), BucketLookup: minio.BucketLookupPath})
	succeeds(a.t, err)
	return client
}

// archivedFiles returns the digest of each file in the bucket, by its name.
func (a archiving) archivedFiles() map[string]string {
	files := map[string]string{}
	for file := range a.objects().ListObjects(a.t.Context(), archiveBucket, minio.ListObjectsOptions{Recursive: true}) {
		succeeds(a.t, file.Err)
		files[file.Key] = file.ETag
	}
	return files
}

// changedSince returns the earlier files that are missing or have another content.
func (a archiving) changedSince(earlier map[string]string) []string {
	now := a.archivedFiles()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(earlier)), func(name string) bool { return now[name] == earlier[name] })
}
