package resources

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	instancev2 "github.com/scaleway/scaleway-sdk-go/api/instance/v2alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListedNIC is a private interface with its security group, which recorded listings have and the SDK's type lacks.
type ListedNIC struct {
	instancev2.PrivateNetworkInterfaceSummary
	Group *string `json:"security_group_id"` // empty for none; nil if the listing does not say
}

type nicPage struct {
	Interfaces    []*ListedNIC `json:"private_network_interfaces"`
	NextPageToken *string      `json:"next_page_token"`
	TotalCount    uint64       `json:"total_count"`
}

// ListInterfaces reads a listing that goes from token to token.
func (c *Client) ListInterfaces(ctx context.Context, networks []string) ([]*ListedNIC, error) {
	const what = "the interfaces of the private network could not be listed"
	var out []*ListedNIC
	var token *string
	seen := map[string]bool{}
	for n := 1; ; n++ {
		ctx, _ := api.SeeHeader(ctx)
		r, err := readNICPage(ctx, c, networks, token)
		if err != nil {
			return nil, c.CannotTell(what, err)
		}
		for _, v := range r.Interfaces {
			if v == nil || v.ID == "" || seen[v.ID] {
				return nil, c.CannotTell(what, errors.New("the listing has an entry without an ID, or one twice"))
			}
			seen[v.ID] = true
			out = append(out, v)
		}
		if n > api.MostPages {
			return nil, c.CannotTell(what, errors.New("the listing has no end"))
		}
		if token = r.NextPageToken; token != nil && *token != "" {
			continue
		}
		if int(r.TotalCount) > len(out) {
			return nil, c.CannotTell(what, fmt.Errorf("the listing says that there are %d and shows %d", r.TotalCount, len(out)))
		}
		return out, nil
	}
}

func readNICPage(ctx context.Context, c *Client, networks []string, token *string) (page nicPage, err error) {
	query := url.Values{"project_id": {c.Project}, "private_network_ids": networks, "order_by": {"created_at_desc"},
		"page_size": {strconv.Itoa(api.PageSize)}}
	if token != nil {
		query.Set("page_token", *token)
	}
	path := "/instance/v2alpha1/zones/" + string(c.Zone) + "/private-network-interfaces"
	err = c.client.Do(&scw.ScalewayRequest{Method: http.MethodGet, Path: path, Query: query}, &page,
		scw.WithContext(ctx))
	return page, err
}

// FindNIC looks inside the server: the listing of its interfaces lacks the
// total that would prove it complete.
func (c *Client) FindNIC(ctx context.Context, server, network string) (*instance.PrivateNIC, bool, error) {
	s, err := c.ReadServer(server)(ctx)
	if err != nil {
		return nil, false, err
	}
	for _, n := range s.PrivateNics {
		if n.PrivateNetworkID == network {
			return n, true, nil
		}
	}
	return nil, false, nil
}
