package probe

import (
	"context"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
)

// These experiments ask whether a key of the cluster allows more than its program needs.

// backupACL sets the ACL private on an object in the probe's bucket. That takes the same right as any other ACL, and
// publishes nothing.
func backupACL(ctx context.Context, l *lab) (answer, error) {
	theirs, err := l.withKey(ctx, estate.BackupName)
	if err != nil {
		return answer{}, err
	}
	const object = "acl"
	storage, err := l.firstWrite(ctx, theirs, object)
	if err != nil {
		return answer{}, err
	}
	switch err := storage.MakePrivate(ctx, bucket(l.file), object); {
	case objects.Is(err, "AccessDenied"):
		return wrong("the key wrote an object, and was denied a change of its ACL")
	case err != nil:
		return answer{}, storage.Failed("could not set an ACL", err)
	}
	return holds("the key set the ACL of an object")
}

// firstWrite puts a small object into the probe's bucket, and returns the key's storage. The rights of a new key can
// take minutes to work, so it tries again after a denial.
func (l *lab) firstWrite(ctx context.Context, theirs *probeSession, object string) (*objects.Storage, error) {
	storage, err := theirs.Objects()
	if err != nil {
		return nil, err
	}
	for begun := time.Now(); ; {
		_, err := storage.Client.Client.PutObject(ctx, bucket(l.file), object, strings.NewReader("x"), 1,
			minio.PutObjectOptions{DisableContentSha256: true, SendContentMd5: true})
		if err == nil {
			return storage, nil
		}
		if !objects.Is(err, "AccessDenied") || time.Since(begun) > l.Limits.Rights {
			return nil, storage.Failed("the key cannot write at all", err)
		}
		showProgress(ctx, "waiting for the rights of the key, at most "+l.Limits.Rights.String())
		if err := api.Sleep(ctx, l.Limits.Pause); err != nil {
			return nil, err
		}
	}
}

func secretCondition(ctx context.Context, l *lab) (answer, error) {
	return l.tryCondition(ctx, estate.SecretsKeyName)
}

func podReadsPasswords(e *estate.Estate) bool { return e.Maintenance.InCluster && e.DumpsDatabases() }

func podSecrets(ctx context.Context, l *lab) (answer, error) {
	if !podReadsPasswords(l.file) {
		return answer{}, inconclusiveError("the file has no pod that backs up a database")
	}
	return l.tryCondition(ctx, estate.MaintainName)
}

// tryCondition reads two secrets with the key of a program. Scaleway checks only the syntax of a condition, so nothing
// else would show that it matches too few secrets, or too many.
func (l *lab) tryCondition(ctx context.Context, program string) (answer, error) {
	theirs, err := l.withKey(ctx, program)
	if err != nil {
		return answer{}, err
	}
	permitted, other, err := l.cloud.SecretsToTry(ctx, program)
	if err != nil {
		return answer{}, l.cloud.CannotTell("could not list the secrets", err)
	}
	switch err := theirs.Cloud.TryValue(ctx, other); {
	case err == nil:
		return wrong("the key read a secret that the file does not list")
	case !api.Forbidden(err):
		return answer{}, theirs.Cloud.CannotTell("could not try a secret that the file does not list", err)
	}
	if permitted == "" {
		return answer{}, inconclusiveError(
			"no secret of the file has a value yet; run the probe again after up, when one has")
	}
	switch err := theirs.Cloud.TryValue(ctx, permitted); {
	case api.Forbidden(err):
		return wrong("the key was denied a secret that the file lists")
	case err != nil:
		return answer{}, theirs.Cloud.CannotTell("could not try a secret that the file lists", err)
	}
	return holds("the key read a secret that the file lists, and was denied another")
}
