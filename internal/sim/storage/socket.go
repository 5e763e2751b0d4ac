package storage

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path"
	"strings"

	"google.golang.org/grpc"
)

// socketPath is the file of an endpoint such as unix:///csi/csi.sock.
func socketPath(endpoint string) string { return path.Clean(strings.TrimPrefix(endpoint, "unix:")) }

// serve answers at a socket until the context ends. It replaces the file that a power loss leaves behind.
func serve(ctx context.Context, server *grpc.Server, socket string) error {
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socket)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, server.Stop)()
	err = server.Serve(listener)
	if ctx.Err() == nil {
		return err
	}
	return context.Cause(ctx)
}
