// Package objects is object storage, the estate's own or a replica elsewhere: a client
// that repeats calls as those of the API are, and errors that say what to do.
package objects

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/vault"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// Storage is the object storage of the estate's region, reached with the
// same settings as the API. It is safe for concurrent use.
//
// Its calls are tried again as those of the API are, and are in memory while
// they are under way, so a large object goes in parts.
type Storage struct {
	// Client speaks S3. It never tries twice itself and sends no trailing
	// checksum; the caller gives an object's MD5, and its SHA-256 if it is
	// small, and sets DisableContentSha256, so that no x-amz-checksum-* header,
	// which some stores reject, is sent either. Both digests are checked by every store.
	Client  *minio.Core
	Project string // empty for a store that is not Scaleway's
	Region  string

	access    api.Access
	network   http.RoundTripper // the Client's
	pathStyle bool
	bare      atomic.Bool // see BareETags
}

// New reads the settings. It makes no call. The file's project is
// part of the access key that is sent, because a key alone stands for its
// preferred project, which is another decision than the file's.
func New(o api.Options) (*Storage, []string, error) {
	s, p, err := o.Settings()
	if err != nil {
		return nil, s.Warnings, err
	}
	where := o.Estate.Scaleway
	endpoint, err := endpointOf(p, where.Region)
	if err != nil {
		return nil, s.Warnings, err
	}
	lookup := minio.BucketLookupDNS
	if p.PathStyle {
		lookup = minio.BucketLookupPath
	}
	objects, err := connect(o, connection{
		endpoint: endpoint, region: where.Region, lookup: lookup, insecure: p.Insecure,
		accessKey: p.AccessKey + "@" + where.Project, secretKey: vault.NewSecret(p.SecretKey), protocol: s3{host: endpoint.Host},
	})
	if err != nil {
		return nil, s.Warnings, outcome.Refuse("object storage cannot be reached", err.Error(),
			"correct "+cmp.Or(p.S3From, "the Scaleway settings"))
	}
	objects.Project, objects.access = where.Project, api.Access{Key: p.AccessKey, From: p.KeyFrom, Endpoint: p.S3From}
	return objects, s.Warnings, nil
}

// Empty says whether a bucket has nothing in it, no old versions either.
func (o *Storage) Empty(ctx context.Context, bucket string) (bool, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for v := range o.Client.Client.ListObjects(ctx, bucket, minio.ListObjectsOptions{WithVersions: true, Recursive: true, MaxKeys: 1}) {
		return false, v.Err
	}
	return true, nil
}

// connection is one object store and who asks.
type connection struct {
	endpoint  *url.URL
	region    string
	lookup    minio.BucketLookupType
	insecure  bool
	accessKey string
	secretKey vault.Secret
	protocol  s3
}

// connect makes the client of one store. It makes no call.
func connect(o api.Options, c connection) (*Storage, error) {
	network := denying{wording{o.Transport(c.protocol, c.insecure)}, c.protocol}
	store := &Storage{Region: c.region, network: network, pathStyle: c.lookup == minio.BucketLookupPath}
	client, err := minio.NewCore(c.endpoint.Host, &minio.Options{
		Creds:  credentials.NewStaticV4(c.accessKey, c.secretKey.Reveal(), ""),
		Secure: c.endpoint.Scheme == "https", Region: c.region, BucketLookup: c.lookup, Transport: matching{network, store}, MaxRetries: 1,
	})
	if err != nil {
		return nil, err
	}
	name, version, _ := strings.Cut(cmp.Or(o.UserAgent, "bastide/unknown"), "/")
	client.SetAppInfo(name, version)
	store.Client = client
	return store, nil
}

// endpointOf is where the region's object storage is. When the API was
// pointed elsewhere, object storage has to be too: half of an estate somewhere
// else is nobody's wish.
func endpointOf(p api.Profile, region string) (*url.URL, error) {
	const what = "object storage cannot be reached"
	if p.SecretKey == "" || p.AccessKey == "" {
		return nil, outcome.Refuse(what, "there is no API key", "set SCW_ACCESS_KEY and SCW_SECRET_KEY, or run scw init")
	}
	if p.S3URL == "" && p.APIURL != "" && !strings.HasSuffix(hostOf(p.APIURL), ".scaleway.com") {
		return nil, outcome.Refuse(what, fmt.Sprintf("%s names the API %s, and bastide does not know its object storage", p.URLFrom, p.APIURL),
			"set SCW_S3_ENDPOINT as well")
	}
	text := storeAddress(p, region)
	u, err := url.Parse(strings.TrimRight(text, "/"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.Path != "" {
		return nil, outcome.Refuse(what, fmt.Sprintf("%s is not the address of an object store", text),
			"correct it in "+cmp.Or(p.S3From, "the Scaleway settings"))
	}
	return u, nil
}

// storeAddress is the address that the settings give, or Scaleway's own.
func storeAddress(p api.Profile, region string) string {
	return cmp.Or(p.S3URL, fmt.Sprintf("https://s3.%s.scw.cloud", region))
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// wording keeps the client from replacing an error that speaks of an EOF by one
// of its own, which says less and cannot be told from others.
type wording struct{ next http.RoundTripper }

func (w wording) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := w.next.RoundTrip(req)
	if err != nil && strings.Contains(err.Error(), "EOF") {
		err = &cutError{err}
	}
	return res, err
}

type cutError struct{ err error }

func (e *cutError) Error() string {
	return strings.NewReplacer("unexpected EOF", "the connection was cut", "EOF", "the connection was cut").Replace(e.err.Error())
}
func (e *cutError) Unwrap() error { return e.err }

// BareETags says how the store wants the ETag in If-Match: without quotes, or in
// quotes, which is the standard and the default. Some stores take one form only.
func (o *Storage) BareETags(bare bool) { o.bare.Store(bare) }

// matching takes the quotes away for a store that wants none. The client always
// writes them, so the request is signed again.
type matching struct {
	next  http.RoundTripper
	store *Storage
}

func (m matching) RoundTrip(req *http.Request) (*http.Response, error) {
	tag := req.Header.Get("If-Match")
	if tag == "" || !m.store.bare.Load() {
		return m.next.RoundTrip(req)
	}
	key, err := m.store.Client.GetCreds()
	if err != nil {
		return nil, err
	}
	req = req.Clone(req.Context())
	req.Header.Set("If-Match", strings.Trim(tag, `"`))
	return m.next.RoundTrip(signer.SignV4(*req, key.AccessKeyID, key.SecretAccessKey, "", m.store.Region))
}
