package probe

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/minio/minio-go/v7"

	"bastide/internal/estate"
	"bastide/internal/image/podimage"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
)

// These experiments try what the pod of maintain needs.

// podImage pushes an image of a few bytes with the user's key, and pulls it with the pod's.
func podImage(ctx context.Context, l *lab) (answer, error) {
	if !l.file.PushesPodImage() {
		return answer{}, inconclusiveError("the file has no pod whose image bastide pushes")
	}
	b := l.private
	created, err := b.ensure(ctx, blueprint.Step{ID: blueprint.PodRegistryStep(b.estate), Kind: blueprint.KindPodRegistry,
		Name: b.estate.PodNamespace(), Spec: blueprint.Registry{ForPod: true}})
	if err != nil {
		return judgeRefusal(b.Cloud, "could not create a registry namespace", err)
	}
	namespace, _ := created.Spec.(blueprint.Registry)

	digest, err := b.pushSample(ctx, namespace.Endpoint)
	if podimage.Declined(err) {
		return answer{seen: reason(err), otherwise: "up fails before it buys a server; give your API key " +
			"ContainerRegistryFullAccess, and if it has that, set maintenance.inCluster to false"}, nil
	}
	if err == nil {
		err = l.pullAsPod(ctx, namespace.Endpoint, digest)
	}
	switch {
	case podimage.Declined(err):
		return wrong("%s", reason(err))
	case err != nil:
		return answer{}, err
	}
	return holds("your key pushed an image, and the pod's key pulled it")
}

func (b *variant) pushSample(ctx context.Context, endpoint string) (digest string, err error) {
	registry, err := podimage.NewRegistry(b.API(), endpoint)
	if err != nil {
		return "", err
	}

	sample := filepath.Join(b.estate.Dir, "sample") // the cleaner removes that folder
	if err := os.MkdirAll(b.estate.Dir, 0o700); err != nil {
		return "", err
	}
	if err := os.WriteFile(sample, []byte("bastide probe\n"), 0o600); err != nil {
		return "", err
	}
	return registry.Push(ctx, sample, "amd64", nil)
}

func (l *lab) pullAsPod(ctx context.Context, endpoint, digest string) error {
	pod, err := l.withKey(ctx, estate.MaintainName)
	if err != nil {
		return err
	}
	registry, err := podimage.NewRegistry(pod.API(), endpoint)
	if err != nil {
		return err
	}
	return registry.Pull(ctx, digest)
}

// podKey makes each kind of the pod's calls that costs nothing. snapshotAlone and databaseRestore make the others.
func podKey(ctx context.Context, l *lab) (answer, error) {
	pod, err := l.withKey(ctx, estate.MaintainName)
	if err != nil {
		return answer{}, err
	}

	for _, try := range []func(context.Context, *probeSession) error{l.useBucket, l.readEstate, l.changeInstances} {
		switch err := try(ctx, pod); {
		case api.Forbidden(err), objects.Is(err, "AccessDenied"):
			return wrong("%s", reason(err))
		case err != nil:
			return answer{}, err
		}
	}
	return holds("the key listed the file's products, and wrote, read and deleted a version of an object")
}

// useBucket does with one object what the lock, the journals and pruning do.
func (l *lab) useBucket(ctx context.Context, pod *probeSession) error {
	const object = "pod"
	storage, err := l.firstWrite(ctx, pod, object)
	if err != nil {
		return err
	}
	if _, _, err := pod.BucketTags(ctx); err != nil {
		return err
	}

	client := storage.Client.Client
	version := minio.ObjectInfo{Err: errors.New("the listing lacks the new object")}
	for listed := range client.ListObjects(ctx, bucket(l.file),
		minio.ListObjectsOptions{Prefix: object, WithVersions: true}) {
		version = listed
	}
	if version.Err != nil {
		return storage.Failed("could not list the versions of an object", version.Err)
	}

	body, err := client.GetObject(ctx, bucket(l.file), object, minio.GetObjectOptions{VersionID: version.VersionID})
	if err == nil {
		_, err = io.Copy(io.Discard, body)
		_ = body.Close()
	}
	if err != nil {
		return storage.Failed("could not read a version of an object", err)
	}

	err = client.RemoveObject(ctx, bucket(l.file), object, minio.RemoveObjectOptions{VersionID: version.VersionID})
	if err != nil {
		return storage.Failed("could not delete a version of an object", err)
	}
	return nil
}

// readEstate makes the listings with which each round of the pod begins.
func (l *lab) readEstate(ctx context.Context, pod *probeSession) error {
	o := pod.API()
	o.Estate = l.file
	o.Decorators = []api.Decorator{api.ReadOnly()}
	cloud, _, err := scaleway.New(ctx, o)
	if err == nil {
		_, err = cloud.WholeInventory(ctx)
	}
	return err
}

// changeInstances creates a placement group, which is free and needs the same permission set as a reboot.
func (l *lab) changeInstances(ctx context.Context, pod *probeSession) error {
	if l.file.Maintenance.Repair == nil {
		return nil
	}

	asPod := *l.private
	asPod.probeSession = pod
	_, err := asPod.ensure(ctx, asPod.extraStep("pod", func(name string) blueprint.Spec {
		return blueprint.PlacementGroup{Name: name, Zone: l.file.Home(), Policy: "max_availability", Mode: "optional"}
	}))
	return err
}

// backUpAsPod takes a backup with the pod's key, if the pod takes that kind and has one. If that fails, the user's key
// shows whether rights are the reason, and podFailure is then set.
func (b *variant) backUpAsPod(
	ctx context.Context, inFile bool, take func(*scaleway.Cloud) error,
) (podFailure *answer, err error) {
	pod, noKey := b.withKey(ctx, estate.MaintainName) // pod-key reports that
	if !inFile || noKey != nil {
		return nil, take(b.Cloud)
	}

	denied := take(pod.Cloud.For(b.estate))
	if denied == nil {
		return nil, nil
	}
	return &answer{seen: "only your key could take the backup, and not the pod's: " + reason(denied),
		otherwise: podFails}, take(b.Cloud)
}
