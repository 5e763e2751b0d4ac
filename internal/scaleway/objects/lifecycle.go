package objects

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // S3 demands it for this call
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"net/http"
	"time"

	"bastide/internal/scaleway/api"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// Rule is a lifecycle rule of a bucket. The client's own type drops parts of a rule, such as all transitions but one,
// so it can neither judge somebody else's rule nor write it back.
type Rule struct {
	ID          string
	Status      string
	PlainPrefix string `xml:"Prefix"` // the older form of a filter
	Filter      struct {
		Conditions
		And Conditions
	}
	Actions []Action `xml:",any"`
	Text    string   `xml:",innerxml"` // as the store has it
}

// Conditions choose the objects of a rule.
type Conditions struct {
	Prefix                                    string
	Tag                                       []struct{ Key string }
	ObjectSizeGreaterThan, ObjectSizeLessThan int64
}

// Action is what a rule does. Its days are texts, because 0 days are not the same as none.
type Action struct {
	XMLName                                   xml.Name
	Days, NoncurrentDays, DaysAfterInitiation string
	Date, StorageClass                        string
	NewerNoncurrentVersions                   int
}

// Prefix is what the keys of the rule's objects begin with.
func (r Rule) Prefix() string { return cmp.Or(r.Filter.Prefix, r.Filter.And.Prefix, r.PlainPrefix) }

// Disabled reports whether the rule is known to do nothing.
func (r Rule) Disabled() bool { return r.Status == "Disabled" }

// Narrowed reports whether the rule also chooses by tag or by size.
func (r Rule) Narrowed() bool { return r.Filter.narrow() || r.Filter.And.narrow() }

func (c Conditions) narrow() bool {
	for _, tag := range c.Tag {
		if tag.Key != "" {
			return true
		}
	}
	return c.ObjectSizeGreaterThan > 0 || c.ObjectSizeLessThan > 0
}

// ParseRules reads a lifecycle configuration.
func ParseRules(text []byte) ([]Rule, error) {
	var all struct {
		XMLName xml.Name `xml:"LifecycleConfiguration"`
		Rule    []Rule
	}
	err := xml.Unmarshal(text, &all)
	return all.Rule, err
}

// Rules reads the lifecycle rules of a bucket.
func (o *Storage) Rules(ctx context.Context, bucket string) ([]Rule, error) {
	text, err := o.callLifecycle(ctx, http.MethodGet, bucket, nil)
	switch {
	case Is(err, "NoSuchLifecycleConfiguration"):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return ParseRules(text)
}

// SetRules replaces all lifecycle rules of a bucket. It writes each as it was read, and needs at least one.
func (o *Storage) SetRules(ctx context.Context, bucket string, rules []Rule) error {
	text := []byte("<LifecycleConfiguration>")
	for _, r := range rules {
		text = append(text, "<Rule>"+r.Text+"</Rule>"...)
	}
	_, err := o.callLifecycle(ctx, http.MethodPut, bucket, append(text, "</LifecycleConfiguration>"...))
	return err
}

func (o *Storage) callLifecycle(ctx context.Context, method, bucket string, body []byte) ([]byte, error) {
	address, err := o.Client.Presign(ctx, method, bucket, "", time.Minute, nil) // only the client knows the address
	if err != nil {
		return nil, err
	}
	address.RawQuery = "lifecycle=" // the signature goes into a header, which no message quotes
	req, err := http.NewRequestWithContext(ctx, method, address.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	key, err := o.Client.GetCreds()
	if err != nil {
		return nil, err
	}

	digest := sha256.Sum256(body)
	req.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(digest[:]))
	if body != nil {
		sum := md5.Sum(body) //nolint:gosec // see the import
		req.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
	}
	res, err := o.network.RoundTrip(signer.SignV4(*req, key.AccessKeyID, key.SecretAccessKey, "", o.Region))
	if err != nil {
		return nil, err
	}
	defer func() { _ = res.Body.Close() }()

	answer, err := api.ReadAll(res.Body)
	if err != nil || res.StatusCode < http.StatusMultipleChoices {
		return answer, err
	}
	refusal := minio.ErrorResponse{StatusCode: res.StatusCode, Message: http.StatusText(res.StatusCode)}
	_ = xml.Unmarshal(answer, &refusal) // without XML, the status says enough
	return nil, refusal
}
