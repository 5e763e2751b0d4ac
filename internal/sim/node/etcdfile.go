package node

import (
	"errors"
	"io"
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
	for {
		part := make([]byte, 1024)
		size, _ := io.ReadFull(f, part)
		if size == 0 {
			return nil
		}
		if err := s.Send(&common.Data{Bytes: part[:size]}); err != nil {
			return err
		}
	}
}
