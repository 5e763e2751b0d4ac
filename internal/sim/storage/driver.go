// Package storage plays scaleway-csi v0.3.6, Scaleway's storage driver, and its sidecars:
// the provisioner, the attacher, the resizer and the registrar. Each does its work only if its
// container is in the pod. On a real node, it also mounts volumes for the kubelet.
package storage

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"bastide/internal/sim/container"
)

// Image is the repository of the program that this package plays.
const Image = "scaleway/scaleway-csi"

const (
	driver   = "csi.scaleway.com"
	zoneKey  = "topology." + driver + "/zone"
	instance = "/run/cloud-init/instance-data.json"
	limit    = 15 // volumes of an Instance besides its first one
)

// options are the program's flags.
type options struct{ mode, prefix, endpoint string }

func parseOptions(args []string) (options, error) {
	var o options
	flags := flag.NewFlagSet(driver, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.StringVar(&o.mode, "mode", "all", "")
	flags.StringVar(&o.prefix, "prefix", "", "")
	flags.StringVar(&o.endpoint, "endpoint", "unix:/tmp/csi.sock", "")
	flags.Int("v", 0, "")
	for len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		args = args[1:] // the program's name
	}
	err := flags.Parse(args)
	return o, err
}

// Run plays the program.
func Run(ctx context.Context, p container.Process) error {
	o, err := parseOptions(p.Args)
	if err != nil {
		return err
	}
	if !slices.Contains([]string{"controller", "node", "all"}, o.mode) {
		return fmt.Errorf("unknown mode for driver: %s", o.mode)
	}
	if o.mode != "controller" {
		if err := register(ctx, p); err != nil {
			return err
		}
	}
	if o.mode != "node" {
		return control(ctx, p, o.prefix)
	}
	<-ctx.Done()
	return ctx.Err()
}

// has says whether a container with this program is in the pod.
func has(p container.Process, program string) bool {
	return slices.ContainsFunc(p.Sidecars, func(image string) bool { return strings.HasSuffix(image, "/"+program) })
}

// register tells the kubelet which server this is.
func register(ctx context.Context, p container.Process) error {
	server, zone, scratch, err := whereabouts(p)
	if err != nil {
		return fmt.Errorf("unable to fetch Scaleway metadata: %w", err)
	}
	if !has(p, "csi-node-driver-registrar") {
		return nil
	}
	return p.Register(ctx, container.Driver{Name: driver, Node: zone + "/" + server, Limit: limit - scratch,
		Topology: map[string]string{zoneKey: zone}})
}

// whereabouts reads what cloud-init wrote, or else asks the metadata service.
func whereabouts(p container.Process) (server, zone string, scratch int32, err error) {
	var data struct {
		DS struct {
			Metadata *struct {
				ID       string
				Location struct {
					Zone string `json:"zone_id"`
				}
				Volumes map[string]struct {
					Type string `json:"volume_type"`
				}
			} `json:"meta_data"`
		}
	}
	text, err := p.File(instance)
	if err == nil {
		err = json.Unmarshal(text, &data)
	}
	if err == nil && data.DS.Metadata != nil && data.DS.Metadata.Location.Zone != "" {
		for _, v := range data.DS.Metadata.Volumes {
			if v.Type == "scratch" {
				scratch++
			}
		}
		return data.DS.Metadata.ID, data.DS.Metadata.Location.Zone, scratch, nil
	}
	p.Log(fmt.Sprintf("failed to get Metadata from source scaleway.cloudInitMetadataSource: %v", err))
	if server, zone, err = p.Metadata(); err != nil {
		p.Log("failed to get Metadata from source scaleway.apiMetadataSource: " + err.Error())
		err = errors.New("no metadata source responded successfully")
	}
	return server, zone, 0, err
}
