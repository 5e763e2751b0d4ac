//go:build linux

package metal

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
)

// packFolder makes a tar archive of folders, files and symbolic links, with their owners and modes. A pod may write
// meanwhile.
func packFolder(dir string) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	archive := tar.NewWriter(&out)
	err = fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = packFile(archive, root, name)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	err = errors.Join(err, archive.Close(), root.Close())
	return out.Bytes(), err
}

func packFile(archive *tar.Writer, root *os.Root, name string) error {
	info, err := root.Lstat(name)
	if err != nil {
		return err
	}
	var link string
	var content []byte
	switch {
	case info.Mode().IsRegular():
		content, err = root.ReadFile(name)
	case info.Mode().Type() == fs.ModeSymlink:
		link, err = root.Readlink(name)
	case !info.IsDir():
		return nil // sockets and pipes hold no data
	}
	if err != nil {
		return err
	}
	header, err := tar.FileInfoHeader(info, link)
	if err != nil {
		return err
	}
	header.Name = name
	header.Size = int64(len(content))
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err = archive.Write(content)
	return err
}

// unpackFolder writes such an archive into an empty folder.
func unpackFolder(dir string, content []byte) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	archive := tar.NewReader(bytes.NewReader(content))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = unpackFile(root, header, archive)
		}
		if err != nil {
			return err
		}
	}
}

func unpackFile(root *os.Root, h *tar.Header, from io.Reader) error {
	content, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	switch h.Typeflag {
	case tar.TypeSymlink:
		return errors.Join(root.Symlink(h.Linkname, h.Name), root.Lchown(h.Name, h.Uid, h.Gid))
	case tar.TypeDir:
		err = root.MkdirAll(h.Name, 0o700)
	default:
		err = root.WriteFile(h.Name, content, 0o600)
	}
	return errors.Join(err, root.Lchown(h.Name, h.Uid, h.Gid), root.Chmod(h.Name, h.FileInfo().Mode()))
}
