package probe

import (
	"bytes"
	"context"
	"crypto/rand"
	"strings"

	"github.com/minio/minio-go/v7"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
)

func dnsComments(ctx context.Context, l *lab) (answer, error) {
	if l.file.DNS == nil {
		return answer{}, inconclusiveError("the file has no dns.zone in which to try it")
	}
	c := l.private.Cloud
	kept, err := c.TryComment(ctx)
	switch {
	case err != nil:
		return answer{}, c.Failed("could not add a TXT record", err)
	case !kept:
		return wrong("the zone shows a new record without its comment")
	}
	return holds("the zone shows a new record with its comment")
}

func secretNames(ctx context.Context, l *lab) (answer, error) {
	b := l.private
	// An earlier probe's name may still be taken.
	step := b.extraStep(strings.ToLower(rand.Text()[:8]), func(name string) blueprint.Spec {
		return blueprint.Secret{Name: name, Path: "/", Type: "opaque"}
	})
	first, err := b.ensure(ctx, step)
	if err != nil {
		return answer{}, err
	}
	switch err := b.Cloud.TrySecretName(ctx, step, first.CloudID); {
	case err == nil:
		return wrong("a new secret got the name of one without versions that was just deleted")
	case scaleway.Declined(err) && !api.Forbidden(err) && !scaleway.OverQuota(err):
		return holds("%s", reason(b.Cloud.Failed("the name was refused", err)))
	default:
		return answer{}, b.Cloud.Failed("could not delete a secret and create it again", err)
	}
}

func nameFilter(ctx context.Context, l *lab) (answer, error) {
	loose, err := l.cloud.TryNameFilter(ctx)
	switch {
	case err != nil:
		return answer{}, l.cloud.CannotTell("could not list the applications of IAM", err)
	case !loose:
		return wrong("a name without its first letter does not find the application")
	}
	return holds("a name without its first letter finds the application")
}

// backupUpload writes to the probe's bucket, never to the estate's.
func backupUpload(ctx context.Context, l *lab) (answer, error) {
	theirs, err := l.withKey(ctx, estate.BackupName)
	if err != nil {
		return answer{}, err
	}
	storage, err := l.firstWrite(ctx, theirs, "upload")
	if err != nil {
		return answer{}, err
	}
	const part = 5 << 20 // the smallest that S3 allows
	_, err = storage.Client.Client.PutObject(ctx, bucket(l.file), "upload",
		bytes.NewReader(make([]byte, part+1)), part+1,
		minio.PutObjectOptions{PartSize: part, DisableContentSha256: true, SendContentMd5: true})
	switch {
	case objects.Is(err, "AccessDenied"):
		return wrong("the key wrote a small object, and an upload in parts was denied")
	case err != nil:
		return answer{}, storage.Failed("could not upload in parts", err)
	}
	return holds("the key uploaded an object in two parts")
}
