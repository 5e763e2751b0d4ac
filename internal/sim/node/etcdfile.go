package node

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// sendEtcdFile sends a file of etcd's data as Talos does: in small parts, without a lock, while etcd may write to it.
// An error of the disk ends the stream as the end of the file does.
func (n *node) sendEtcdFile(name string, s grpc.ServerStreamingServer[common.Data]) error {
	f, err := os.Open(filepath.Join(n.etcdPath(path.Dir(name)), path.Base(name)))
	if errors.Is(err, fs.ErrNotExist) {
		return status.Errorf(codes.NotFound, "stat %s: no such file or directory", name)
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	const partSize, margin = 1024, 32 // the margin has the rest of a version that two parts share
	for at := int64(0); ; at += partSize {
		before := min(at, margin)
		around := make([]byte, before+partSize+margin)
		size, _ := f.ReadAt(around, at-before)
		if int64(size) <= before {
			return nil
		}
		part := n.asOnDisk(around[:size])[before:min(int64(size), before+partSize)]
		if err := s.Send(&common.Data{Bytes: part}); err != nil {
			return err
		}
	}
}
