package objects

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/minio/minio-go/v7"
)

// MakePrivate sets the ACL of an object to private. The client has no such call, so it only signs the address.
func (o *Storage) MakePrivate(ctx context.Context, bucket, key string) error {
	header := http.Header{"X-Amz-Acl": {"private"}}
	address, err := o.Client.PresignHeader(ctx, http.MethodPut, bucket, key, 15*time.Minute,
		url.Values{"acl": {""}}, header)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, address.String(), nil)
	if err != nil {
		return err
	}
	req.Header = header
	res, err := o.network.RoundTrip(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode >= http.StatusMultipleChoices {
		return minio.ErrorResponse{
			StatusCode: res.StatusCode, Code: errorCode(res), Message: fmt.Sprintf("the ACL of %s was not set", key),
		}
	}
	return nil
}
