package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"google.golang.org/grpc/codes"

	"bastide/internal/outcome/transfer"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/snapshot"
)

// ErrNoData says that a node certainly has no data of etcd.
var ErrNoData = errors.New("it has no data of etcd")

// MemberDatabase is the file that Talos's guide for disasters copies.
const MemberDatabase = constants.EtcdDataPath + "/member/snap/db"

// MemberData replaces the content of a file with one control plane node's data of etcd, whatever the quorum. It changes
// nothing on the node.
//
// etcd serves clients only after it had a quorum once since its start. So the data of a member that restarted without
// one, or that does not start, comes from its disk. That copy has no digest. It lacks what is only in etcd's log:
// writes that the member did not know to be committed, and the last tenth of a second if etcd never started again.
func (c *Client) MemberData(ctx context.Context, node string, to *os.File) (fromDisk bool, err error) {
	n, known := c.Reach.Node(node)
	if !known {
		return false, fmt.Errorf("the estate has no node %s", node)
	}
	seen, s, err := c.Reach.Visit(ctx, n)
	if err != nil {
		return false, err
	}
	if s == nil {
		return false, errors.New(seen.Describe())
	}
	defer s.Close()
	etcd, err := ReadState(ctx, s)
	if err != nil {
		return false, fmt.Errorf("its services could not be read: %w", err)
	}
	unserved := askForSnapshot(ctx, s, etcd, to)
	if unserved == nil {
		return false, nil
	}
	err = snapshot.Copy(to, func() (io.ReadCloser, error) { return StartDownload(ctx, s, MemberDatabase) })
	if isMissingFile(err) {
		err = noDatabase(ctx, s, etcd)
	}
	if err != nil && !errors.Is(err, ErrNoData) {
		err = fmt.Errorf("etcd sends no snapshot (%w), and its database could not be copied: %w", unserved, err)
	}
	return err == nil, err
}

// askForSnapshot writes the snapshot that the member sends.
func askForSnapshot(ctx context.Context, s *reach.Session, etcd State, to *os.File) error {
	if etcd.Phase != Running {
		return errors.New("it does not run")
	}
	brief, cancel := briefly(ctx, s, etcd)
	defer cancel()
	if _, err := applied(brief, s); err != nil {
		return err
	}
	if err := snapshot.Empty(to); err != nil {
		return err
	}
	if err := WriteSnapshot(ctx, s, to); err != nil {
		return err
	}
	// Talos ends the stream without an error if etcd ends in the middle of it.
	whole, err := snapshot.Signed(to)
	if err == nil && !whole {
		return errors.New("it stopped in the middle")
	}
	return err
}

// briefly limits the first question to a member that Talos does not call healthy. One that restarted without a
// quorum accepts the connection and never answers.
func briefly(ctx context.Context, s *reach.Session, etcd State) (context.Context, context.CancelFunc) {
	if etcd.Healthy {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, s.Limits.Call/3)
}

// isMissingFile says whether a node answered that a file does not exist.
func isMissingFile(err error) bool {
	return err != nil && (reach.Code(err) == codes.NotFound || strings.Contains(err.Error(), "no such file"))
}

// noDatabase says why a node lacks the file: ErrNoData, or what leaves a doubt.
func noDatabase(ctx context.Context, s *reach.Session, etcd State) error {
	if etcd.Phase != Joining {
		if err := etcdMounted(ctx, s); err != nil {
			return err
		}
	}
	entries, err := etcdData(ctx, s, true)
	switch {
	case err != nil && !isMissingFile(err):
		return err
	case slices.ContainsFunc(entries, func(e dataEntry) bool { return !e.folder }):
		return errors.New(constants.EtcdDataPath + " has files, but no database")
	}
	return ErrNoData
}

// etcdMounted makes sure that etcd's folder shows what is on the disk.
func etcdMounted(ctx context.Context, s *reach.Session) error {
	have, err := s.Configurations(ctx)
	if err != nil {
		return err
	}
	volumes, err := config.DataVolumes(have.Active)
	if err != nil {
		return err
	}
	place := constants.EphemeralMountPoint
	if slices.ContainsFunc(volumes, func(v config.DataVolume) bool { return v.Name == constants.EtcdDataVolumeID }) {
		place = constants.EtcdDataPath
	}
	mounts, err := reach.Ask(ctx, s, s.Machine.Mounts)
	if err != nil {
		return err
	}
	for _, m := range mounts.GetMessages() {
		if slices.ContainsFunc(m.GetStats(), func(mount *machine.MountStat) bool { return mount.GetMountedOn() == place }) {
			return nil
		}
	}
	return errors.New(place + " is not mounted")
}

// download is a file of the node that is being read. Like a snapshot it has no time limit, except for silence.
type download struct {
	s      *reach.Session
	stream reach.Parts
	rest   []byte
	watch  *transfer.Watch
	end    func() // ends the activity
}

// StartDownload opens a file of the node for reading.
func StartDownload(ctx context.Context, s *reach.Session, path string) (io.ReadCloser, error) {
	ctx, end := transfer.Show(ctx, "downloading "+path)
	ctx, watch := transfer.Start(ctx, s.Limits.Send)
	d := &download{s: s, watch: watch, end: end}
	var err error
	if d.stream, err = s.Machine.Read(ctx, &machine.ReadRequest{Path: path}); err != nil {
		return nil, errors.Join(watch.Explain(s.Clean(err)), d.Close())
	}
	return d, nil
}

func (d *download) Read(p []byte) (int, error) {
	for len(d.rest) == 0 {
		part, err := d.stream.Recv()
		d.watch.Moved(len(part.GetBytes()))
		switch why := part.GetMetadata().GetError(); {
		case errors.Is(err, io.EOF):
			return 0, io.EOF
		case err != nil:
			return 0, d.watch.Explain(d.s.Clean(err))
		case why != "":
			return 0, errors.New(why)
		}
		d.rest = part.GetBytes()
	}
	n := copy(p, d.rest)
	d.rest = d.rest[n:]
	return n, nil
}

func (d *download) Close() error {
	d.watch.Stop()
	d.end()
	return nil
}
