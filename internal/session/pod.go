package session

import (
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/incluster"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

// The maintenance pod reads the estate like a reader who has a Talos certificate. Its files and keys come from its
// volume, and it needs no door.

// openPod opens the maintenance pod's session. Config.Path is the pod's volume.
func openPod(c Config) (*Session, error) {
	mount, err := incluster.Read(c.Path)
	if err != nil {
		return nil, outcome.Refuse(c.Path+" is not the volume of maintain's pod", err.Error(),
			"only that pod uses --in-cluster; set maintenance.inCluster in the file, and run up")
	}

	e, err := mount.Files.Load(filepath.Join(PodFolder(c), "files", mount.Files.Digest()))
	if err != nil {
		return nil, outcome.Refuse("the pod cannot use its file", "", "").Because(err)
	}

	podEnv := map[string]string{
		"SCW_ACCESS_KEY":                 mount.Text("SCW_ACCESS_KEY"),
		"SCW_SECRET_KEY":                 mount.Text("SCW_SECRET_KEY"),
		objects.ReplicaAccessKeyVariable: "",
		objects.ReplicaSecretKeyVariable: "",
	}
	if k := e.Maintenance.Pod.ReplicaKey; k != nil {
		podEnv[objects.ReplicaAccessKeyVariable] = mount.Value(estate.Address(k.Access))
		podEnv[objects.ReplicaSecretKeyVariable] = mount.Value(estate.Address(k.Secret))
	}

	lookupEnv := c.LookupEnv
	c.LookupEnv = func(name string) (string, bool) {
		if value, ok := podEnv[name]; ok {
			return value, value != ""
		}
		return lookupEnv(name)
	}

	c.pod = mount
	c.Path = e.Name // for advice; the pod does not know what people call the folder
	c.Command = "bastide maintain " + shell.Word(e.Name) + " --in-cluster"
	c.Line = c.Command
	c.UserAgent += " " + estate.MaintainPod

	s := New(e, c)
	for _, key := range mount.Keyring.Secrets() {
		s.learn(key)
	}
	return s, nil
}

// PodFolder returns the folder in which the maintenance pod can write. It survives a restart of the container.
func PodFolder(c Config) string {
	dir, set := c.LookupEnv("TMPDIR")
	if !set {
		dir = os.TempDir()
	}
	return filepath.Join(dir, estate.MaintainPod)
}

// Pod returns the maintenance pod's volume, or nil for every other user.
func (s *Session) Pod() *incluster.Mount { return s.config.pod }

// Keyring returns the keys that seal and open backups. Admins and the maintenance pod have them.
func (s *Session) Keyring() (vault.Keyring, error) {
	if mount := s.Pod(); mount != nil {
		return mount.Keyring, nil
	}

	bundle, err := s.Bundle()
	if err != nil {
		return vault.Keyring{}, err
	}
	return bundle.Keyring(), nil
}

var errPodIsNoAdmin = outcome.Refuse("this needs the secrets bundle", "the maintenance pod does not have it",
	advice.Sayf("run `%s` with an admin's keys", advice.Bastide("maintain", advice.Env)))

// ErrOutdated means that the maintenance pod's settings are not those of the last up.
var ErrOutdated = errors.New("its settings are not those that were applied last")

// CheckPod returns ErrOutdated if the maintenance pod is not allowed to change anything. The record is returned with
// that error, and tells how old the right settings are, if there are any.
func (s *Session) CheckPod(ctx context.Context) (store.PodRecord, error) {
	bucket, err := s.Store()
	if err != nil {
		return store.PodRecord{}, err
	}
	if s.Pod() == nil {
		return store.PodRecord{}, nil
	}

	record, err := bucket.PodRecord(ctx)
	if err != nil {
		return record, err
	}
	if record.Settings != s.Pod().Digest {
		return record, ErrOutdated
	}
	return record, nil
}

// dialDirectly connects without a door.
func (s *Session) dialDirectly(ctx context.Context, network, address string) (net.Conn, error) {
	if s.Pod() == nil {
		return (&net.Dialer{Timeout: DirectTimeout}).DialContext(ctx, network, address)
	}

	ctx, cancel := context.WithTimeout(ctx, DirectTimeout)
	defer cancel()
	return incluster.Dial(ctx, s.Getenv(incluster.ProxyVariable), network, address)
}

// PodDialer returns a dialer that connects from the maintenance pod's node without a session.
func PodDialer(c Config) reach.Dialer {
	if PrivateNetwork != nil {
		return PrivateNetwork
	}

	proxy, _ := c.LookupEnv(incluster.ProxyVariable)
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		return incluster.Dial(ctx, proxy, network, address)
	}
}

// EstateOfPod returns the estate's name in the pod's volume, or nothing if that cannot be read.
func EstateOfPod(volume string) string {
	var file struct{ Name string }
	if mount, err := incluster.Read(volume); err == nil {
		_ = yaml.Unmarshal([]byte(mount.Files.Estate), &file) // the round reports a broken file
	}
	return file.Name
}

// ignoreSSHKeys removes the SSH keys that seem unwanted from the survey, because the maintenance pod lacks their files.
func (v *Survey) ignoreSSHKeys() {
	v.Live.Strays = slices.DeleteFunc(v.Live.Strays, func(s plan.Stray) bool { return s.Kind == blueprint.KindSSHKey })
	maps.DeleteFunc(v.Live.Steps, func(id string, o plan.Observed) bool {
		_, isKey := o.Spec.(blueprint.SSHKey)
		_, wanted := v.Graph.Step(id)
		return isKey && !wanted
	})
}
