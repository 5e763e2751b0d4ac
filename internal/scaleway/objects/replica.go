package objects

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/vault"

	"github.com/minio/minio-go/v7"
)

// What the environment says of the replica. The key is never Scaleway's: with
// one key for both, a thief could delete both copies.
const (
	ReplicaAccessKeyVariable = "BASTIDE_REPLICA_ACCESS_KEY"
	ReplicaSecretKeyVariable = "BASTIDE_REPLICA_SECRET_KEY"
	// ReplicaEndpointVariable leads elsewhere than the file's endpoint, as
	// SCW_S3_ENDPOINT does for the estate's own store.
	ReplicaEndpointVariable = "BASTIDE_REPLICA_ENDPOINT"
)

const replicaOut = "the replica cannot be used"

// NewReplica is the store that store.replica of the file names. It makes no
// call. It refuses an address that is the estate's own store's, which only now is
// known for certain, because both can be led elsewhere by the environment.
func NewReplica(o api.Options) (*Storage, error) {
	s, p, err := o.Settings()
	if err != nil {
		return nil, err
	}
	at, from, err := replicaEndpoint(s, o.Estate, p)
	if err != nil {
		return nil, err
	}
	key, secret, err := replicaKey(s, p)
	if err != nil {
		return nil, err
	}
	if o.Learnt != nil {
		o.Learnt(secret.Reveal())
	}
	objects, err := connect(o, connection{
		endpoint: &url.URL{Scheme: at.Scheme, Host: at.Address()}, region: o.Estate.Store.Replica.Region, lookup: minio.BucketLookupAuto,
		accessKey: key, secretKey: secret, protocol: s3{at.Address(), "the replica's store " + at.Address()},
	})
	if err != nil {
		return nil, outcome.Refuse(replicaOut, err.Error(), "correct "+from)
	}
	objects.access = api.Access{Key: key, From: ReplicaAccessKeyVariable, Endpoint: from}
	return objects, nil
}

// ReplicaAddress is where the replica is, for messages: its host, with a port
// where that is not the default.
func ReplicaAddress(e *estate.Estate, lookup func(string) (string, bool)) string {
	text := e.Store.Replica.Endpoint
	if led, _ := lookup(ReplicaEndpointVariable); led != "" {
		text = led
	}
	at, wrong, _ := estate.ParseReplica(text)
	if wrong != "" {
		return "an address that cannot be used"
	}
	return at.Address()
}

func replicaEndpoint(s *api.Settings, e *estate.Estate, p api.Profile) (at estate.Endpoint, from string, err error) {
	text, from := e.Store.Replica.Endpoint, "store.replica.endpoint in the file"
	if led := s.Get(ReplicaEndpointVariable); led != "" {
		text, from = led, ReplicaEndpointVariable
	}
	led := *e.Store.Replica
	led.Endpoint = text
	if what, why, hint := led.Shared(e.Scaleway.Region); what != "" {
		return at, from, outcome.Refuse(replicaOut, from+" "+what+"; "+why, hint)
	}
	at, _, _ = estate.ParseReplica(text) // which Shared has done
	// Settings of the estate's own store that cannot be read are refused when
	// that one is used.
	own, wrong, _ := estate.ParseEndpoint(storeAddress(p, e.Scaleway.Region))
	if wrong == "" && at.Meets(own) {
		return at, from, outcome.Refuse(replicaOut,
			fmt.Sprintf("%s is the estate's own store %s, which %s names; if you lose that store, you lose the copy too",
				at.URL(), own.URL(), cmp.Or(p.S3From, "Scaleway's region "+e.Scaleway.Region)), "point "+from+" to a store of another provider")
	}
	return at, from, nil
}

func replicaKey(s *api.Settings, p api.Profile) (string, vault.Secret, error) {
	key, secret := s.Get(ReplicaAccessKeyVariable), s.Get(ReplicaSecretKeyVariable)
	switch {
	case key == "" || secret == "":
		return "", vault.Secret{}, outcome.Refuse(replicaOut,
			fmt.Sprintf("%s and %s are not both set", ReplicaAccessKeyVariable, ReplicaSecretKeyVariable),
			"set them to a key of the replica's provider that can list, read and write objects in that bucket")
	case key == p.AccessKey || secret == p.SecretKey:
		return "", vault.Secret{}, outcome.Refuse(replicaOut, "its key is the one of the estate's own store",
			"create one that works only for the replica, so that a stolen key does not open both")
	}
	return key, vault.NewSecret(secret), nil
}

// refusedElsewhere is refused for a store that is not Scaleway's.
func (o *Storage) refusedElsewhere(r minio.ErrorResponse, again string) (why, do string) {
	why = fmt.Sprintf("the replica's store answered %d %s: %s", r.StatusCode, r.Code, strings.TrimSuffix(r.Message, "."))
	switch {
	case r.Code == "AccessDenied":
		return fmt.Sprintf("%s, so %s may not do this", why,
			o.access), "give the key the rights to list, read and write objects in the bucket, and check that no policy excludes it"
	case r.Code == "InvalidAccessKeyId" || r.Code == "SignatureDoesNotMatch":
		return why + ", so it does not accept " + o.access.String(), fmt.Sprintf("set %s and %s to a valid key", ReplicaAccessKeyVariable,
			ReplicaSecretKeyVariable)
	case r.Code == "AuthorizationHeaderMalformed" || r.Code == "PermanentRedirect":
		return why, "check that store.replica.region is the provider's name for the region"
	case r.Code == "RequestTimeTooSkewed":
		return why, "correct this machine's clock; signatures are valid for 15 minutes"
	case r.StatusCode == http.StatusNotImplemented:
		return why, "the store does not have this call; name another store in store.replica"
	case r.StatusCode == http.StatusTooManyRequests || r.StatusCode >= 500:
		return why, again
	}
	return why, "check at the replica's provider what is wrong; then run the command again"
}
