package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/image"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func init() { add("maintain", (*app).imageCommand) }

func (a *app) imageCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "image",
		Short: "Build, check, list and prune the Talos disk images",
		Long: `Manage the disk images from which nodes are created. There is one image for each
combination of Talos version and extensions. up builds an image when it needs one.`,
	}
	cmd.AddCommand(a.imageBuildCommand(), a.imageCheckCommand(), a.imageListCommand(), a.imagePruneCommand())
	return cmd
}

func (a *app) imageBuildCommand() *cobra.Command {
	var o image.Options
	cmd := env(&cobra.Command{
		Use:   "build ENV",
		Short: "Build the Talos disk image that the file specifies",
		Long: `Build the Talos disk image that the estate file specifies, unless it already exists.
bastide reads the image from the Image Factory or a file, checks it, uploads it to the
estate's bucket, and imports it as a disk snapshot. If the build is interrupted, run it
again to continue.

With --from, the Image Factory is not needed. Pass a qcow2 or raw disk image, optionally
compressed with zstd or xz. You must then make sure yourself that the image contains the
version and extensions that the estate file specifies.

To replace an existing image, add --replace. bastide refuses while a volume, a node or
an import uses that image.`,
		Annotations: map[string]string{streams: "yes"},
		Example: "  bastide image build envs/staging\n" +
			"  bastide image build envs/staging --from metal-amd64.raw.zst",
		RunE: a.with(session.Config{Writes: true, Need: estate.Layout}, func(ctx context.Context, s operation.Env) error {
			o.Replaced = func(old image.Unpinned) {
				table := unpinnedTable(s.Estate.Name, old)
				table.Kind, table.Title = "replaced", "the image of "+s.Estate.Name+" that is deleted"
				a.ui.Table(table)
			}
			return a.passed(image.Make(ctx, s, o))
		}),
	})
	cmd.Flags().BoolVar(&o.Replace, "replace", false, "rebuild the image even if it exists (refused while it is in use)")
	cmd.Flags().StringVar(&o.From, "from", "", "build the image from this file instead of the Image Factory")
	return a.asks(a.plans(cmd))
}

func (a *app) imageCheckCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE",
		Short: "Check whether a file is a usable Talos disk image",
		Long: `Check whether a file is a usable Talos disk image. The command reads the whole file and
writes nothing. FILE can be an HTTP or HTTPS URL. If the image is not usable, the exit
code is 3.`,
		Example: "  bastide image check metal-amd64.raw.zst",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := image.Check(cmd.Context(), a.ui, args[0])
			if err != nil {
				return err
			}
			a.ui.Result("image", checkedText(c), image.Described{File: c.Name, Result: c.Result})
			return nil
		},
	}
}

func checkedText(c *image.Checked) string {
	r := c.Result
	how := "it is uploaded as it is"
	switch {
	case r.Content != r.Format && !r.Converted:
		how = fmt.Sprintf("the %s file inside, %.1f MB, is uploaded as it is", r.Content, float64(r.FileSize)/1e6)
	case r.Converted:
		how = fmt.Sprintf("it becomes a qcow2 file of %.1f MB", float64(r.FileSize)/1e6)
	}
	var parts []string
	if r.Disk != nil {
		for _, p := range r.Disk.Partitions {
			parts = append(parts, p.Label)
		}
	}
	return fmt.Sprintf(`%s is a Talos disk
  form        %s, %.1f MB; %s
  disk        %.1f GB
  partitions  %s
  content     %s
  file        %s`,
		c.Name, r.Format, float64(r.SourceSize)/1e6, how, float64(r.VirtualSize)/1e9, strings.Join(parts, ", "), r.Digest, r.SourceDigest)
}

func (a *app) imagePruneCommand() *cobra.Command {
	cmd := env(&cobra.Command{
		Use:   "prune ENV",
		Short: "Delete unused images",
		Long: `Delete the estate's unused images, both disk snapshots and files in the estate's bucket.
prune keeps an image if the estate file specifies it, or if a volume, a running import
or a node uses it. If a node does not respond, prune keeps every image that the node
might be running.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide image prune envs/staging",
		RunE: a.with(session.Config{Writes: true, Need: estate.Layout}, func(ctx context.Context, s operation.Env) error {
			return image.Prune(ctx, s, func(u image.Unpinned) { a.ui.Table(unpinnedTable(s.Estate.Name, u)) })
		}),
	})
	return a.asks(a.owner.addFlag(cmd))
}

func unpinnedTable(name string, u image.Unpinned) ui.Table {
	t := ui.Table{Kind: "unpinned", Title: "images of " + name + " that nothing uses", Columns: []string{"kind", "name", "id"},
		Empty: "every image of " + name + " is in use"}
	for _, s := range u.Snapshots {
		t.Rows = append(t.Rows, []string{"snapshot", s.Name, s.CloudID})
	}
	for _, o := range u.Objects {
		t.Rows = append(t.Rows, []string{"image-object", o.Key, ""})
	}
	return t
}

func (a *app) imageListCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "list ENV",
		Short: "List images, what uses each one, and what each node runs",
		Long: `List the estate's images, both disk snapshots and files in the estate's bucket. The list
shows what uses each image and, for the nodes that are reachable, which image they run.
The command changes nothing.`,
		Example: "  bastide image list envs/staging",
		RunE: a.with(session.Config{}, func(ctx context.Context, s operation.Env) error {
			i, err := image.ListAll(ctx, s.Session)
			if err != nil {
				return err
			}
			a.showImages(s.Estate.Name, i)
			return nil
		}),
	})
}

func (a *app) showImages(name string, i *image.List) {
	snapshots := ui.Table{Kind: "snapshots", Title: "snapshots of " + name,
		Columns: []string{"name", "id", "status", "talos", "schematic", "used by"}, Empty: name + " has no snapshots"}
	for _, s := range i.Snapshots {
		snapshots.Rows = append(snapshots.Rows, []string{s.Name, s.CloudID, s.Status, s.Talos, s.Schematic, kept(s.Pins)})
	}
	objects := ui.Table{Kind: "objects", Title: "files in the bucket of " + name,
		Columns: []string{"key", "size", "written", "content", "from", "used by"},
		Empty:   "no image file in the bucket of " + name}
	for _, o := range i.Objects {
		content, from := "not verified, so not used", "-"
		if o.Image != nil {
			content = o.Image.Digest
			from = cmp.Or(o.Image.Source, "-")
		}
		objects.Rows = append(objects.Rows, []string{o.Key, fmt.Sprintf("%.1f MB", float64(o.Size)/1e6),
			o.Written.UTC().Format(time.RFC3339), content, from, kept(o.Pins)})
	}
	nodes := ui.Table{Kind: "nodes", Title: "nodes of " + name, Columns: []string{"node", "talos", "schematic"},
		Empty: name + " has no node"}
	for _, n := range i.Nodes {
		if n.Unread != "" {
			nodes.Rows = append(nodes.Rows, []string{n.Node, "not read", n.Unread})
			continue
		}
		nodes.Rows = append(nodes.Rows, []string{n.Node, n.Talos, cmp.Or(n.Schematic, "-")})
	}
	if i.NotAsked != "" {
		nodes.Empty = "could not ask the nodes: " + i.NotAsked
	}
	a.ui.Tables("images", listed(name, i), snapshots, objects, nodes)
}

// ImageList is the JSON output of image list.
type ImageList struct {
	Estate    string           `json:"estate"`
	Snapshots []ListedSnapshot `json:"snapshots"`
	Objects   []ListedObject   `json:"objects"`
	Nodes     []ListedNode     `json:"nodes"`
	NotAsked  string           `json:"notAsked,omitempty"` // why the nodes were not asked
}

// ListedSnapshot is a snapshot of the estate.
type ListedSnapshot struct {
	Name      string   `json:"name"`
	ID        string   `json:"id"`
	Status    string   `json:"status"`
	Talos     string   `json:"talos"`
	Schematic string   `json:"schematic"`
	KeptBy    []string `json:"keptBy"`
}

// ListedObject is an image file in the estate's bucket.
type ListedObject struct {
	Key         string   `json:"key"`
	Size        int64    `json:"size"`                  // bytes
	VirtualSize int64    `json:"virtualSize,omitempty"` // bytes of the disk inside, if the file is verified
	Written     string   `json:"written"`               // RFC 3339
	Digest      string   `json:"digest,omitempty"`
	Source      string   `json:"source,omitempty"`   // what it was built from
	Unproven    string   `json:"unproven,omitempty"` // why it is not used
	KeptBy      []string `json:"keptBy"`
}

// ListedNode is the version that a node runs.
type ListedNode struct {
	Node      string `json:"node"`
	Talos     string `json:"talos,omitempty"`
	Schematic string `json:"schematic,omitempty"`
	Unread    string `json:"unread,omitempty"` // why it could not be asked
}

// listed never returns null for a list, so that scripts can iterate without a check.
func listed(name string, i *image.List) ImageList {
	l := ImageList{Estate: name, Snapshots: []ListedSnapshot{}, Objects: []ListedObject{}, Nodes: []ListedNode{},
		NotAsked: i.NotAsked}
	for _, s := range i.Snapshots {
		l.Snapshots = append(l.Snapshots,
			ListedSnapshot{s.Name, s.CloudID, s.Status, s.Talos, s.Schematic, append([]string{}, s.Pins...)})
	}
	for _, o := range i.Objects {
		entry := ListedObject{Key: o.Key, Size: o.Size, Written: o.Written.UTC().Format(time.RFC3339), Unproven: o.Unproven,
			KeptBy: append([]string{}, o.Pins...)}
		if o.Image != nil {
			entry.Digest = o.Image.Digest
			entry.VirtualSize = o.Image.VirtualSize
			entry.Source = o.Image.Source
		}
		l.Objects = append(l.Objects, entry)
	}
	for _, n := range i.Nodes {
		l.Nodes = append(l.Nodes, ListedNode{n.Node, n.Talos, n.Schematic, n.Unread})
	}
	return l
}

func kept(pins []string) string {
	if len(pins) == 0 {
		return "nothing"
	}
	return strings.Join(pins, ", ")
}
