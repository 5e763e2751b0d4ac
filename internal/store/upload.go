package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"runtime/debug"
	"sync"

	"bastide/internal/outcome"
	"bastide/internal/outcome/transfer"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"

	"github.com/minio/minio-go/v7"
)

// PartSize is the size of every part but the last, in bytes. It is part of the
// file's ETag, and a rerun recognises the parts of an earlier run only if they
// were cut at the same places.
const PartSize = 8 << 20

// sending is how many parts are under way at once; each is in memory.
const sending = 3

// partBuffers is how many parts an upload holds beside the first. A low GOMEMLIMIT says that memory matters more than
// speed.
func partBuffers() int {
	if debug.SetMemoryLimit(-1) < 256<<20 {
		return 2
	}
	return sending + 1
}

// Upload writes the file of an image whose beginning is known last. Parts go out
// as they fill; the first one waits for the head, so that nothing that was not
// checked to the end can become an object. A part that an earlier run sent, as
// its MD5 says, is not sent again. Where ETags are no MD5s, all parts are sent.
type Upload struct {
	s        *Store
	ctx      context.Context
	key, id  string
	headSize int
	partSize int
	had      map[int]minio.ObjectPart // of an earlier run
	explain  func(what string, err error) error

	head, first, now []byte
	parts            int // parts that were begun, the first one included
	slots            chan []byte
	under            sync.WaitGroup

	mu     sync.Mutex
	failed error
	sums   map[int][md5.Size]byte
	etags  map[int]string // of the parts, as the store gave them
	size   int64
	sent   int
	reused int
}

// StartImage begins to write the file of an image, or goes on with what an
// earlier run left of it. The body's first byte is for the offset headSize.
func (s *Store) StartImage(ctx context.Context, key string, headSize int) (*Upload, error) {
	return s.start(transfer.Count(ctx, "uploading the image", 0), key, "application/x-qemu-disk", headSize)
}

func (s *Store) start(ctx context.Context, key, contentType string, headSize int) (*Upload, error) {
	return s.startCut(ctx, key, contentType, headSize, PartSize)
}

// startCut sends fewer parts at once if they are larger than usual.
func (s *Store) startCut(ctx context.Context, key, contentType string, headSize, partSize int) (*Upload, error) {
	buffers := max(1, partBuffers()*PartSize/partSize)
	id, had, err := s.resume(ctx, key, contentType)
	if err != nil {
		return nil, err
	}
	u := &Upload{s: s, ctx: ctx, key: key, id: id, headSize: headSize, had: had, sums: map[int][md5.Size]byte{}, parts: 1,
		etags: map[int]string{}, explain: s.objects.Failed,
		first: make([]byte, 0, partSize-headSize), slots: make(chan []byte, buffers), partSize: partSize}
	for range buffers {
		u.slots <- nil // made when it is first needed
	}
	return u, nil
}

// Write takes the next bytes of the body.
func (u *Upload) Write(p []byte) (int, error) {
	taken := 0
	for len(p) > 0 {
		if err := u.err(); err != nil {
			return taken, err
		}
		if u.now == nil && len(u.first) < cap(u.first) {
			n := min(len(p), cap(u.first)-len(u.first))
			u.first = append(u.first, p[:n]...)
			p, taken = p[n:], taken+n
			continue
		}
		if u.now == nil {
			if err := u.room(); err != nil {
				return taken, err
			}
		}
		n := min(len(p), u.partSize-len(u.now))
		u.now = append(u.now, p[:n]...)
		p, taken = p[n:], taken+n
		if len(u.now) == u.partSize {
			u.flush()
		}
	}
	return taken, nil
}

// room waits for a buffer.
func (u *Upload) room() error {
	select {
	case b := <-u.slots:
		if b == nil {
			b = make([]byte, 0, u.partSize)
		}
		u.now = b[:0]
		return nil
	case <-u.ctx.Done():
		return u.ctx.Err()
	}
}

// flush sends the part that is being filled.
func (u *Upload) flush() {
	u.parts++
	n, data := u.parts, u.now
	u.now = nil
	u.under.Go(func() {
		if !u.send(n, data) {
			data = nil // it may still be read
		}
		u.slots <- data
	})
}

// Head takes the beginning of the file. Nothing is sent before Finish.
func (u *Upload) Head(head []byte) error {
	if len(head) > u.headSize || len(head) < u.headSize && len(u.first) > 0 {
		return fmt.Errorf("the head has %d bytes, not %d", len(head), u.headSize)
	}
	u.head = bytes.Clone(head)
	return u.err()
}

func (u *Upload) err() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.failed == nil {
		return u.ctx.Err()
	}
	return u.failed
}

// send sends a part, unless the store has it already.
func (u *Upload) send(n int, data []byte) bool {
	sum := md5.Sum(data) // S3's own word for a part's content
	had, there := u.had[n]
	reuse := there && had.Size == int64(len(data)) && unquoted(had.ETag) == hex.EncodeToString(sum[:])
	etag := had.ETag
	var err error
	if !reuse && u.err() == nil {
		etag, err = u.put(n, data, sum)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.sums[n], u.size = sum, u.size+int64(len(data))
	u.etags[n] = unquoted(etag)
	if reuse {
		u.reused++
	} else {
		u.sent++
	}
	if err != nil && u.failed == nil {
		u.failed = u.explain(fmt.Sprintf("could not write part %d of %s to the bucket %s", n, u.key, u.s.Name), err)
	}
	return err == nil
}

// put sends a part and returns its ETag. Its MD5 is signed and the store checks it;
// a SHA-256 as well would cost both sides as much again, and the whole file has one.
func (u *Upload) put(n int, data []byte, sum [md5.Size]byte) (string, error) {
	part, err := u.s.objects.Client.PutObjectPart(api.Sending(u.ctx, data), u.s.Name, u.key, u.id, n, bytes.NewReader(data), int64(len(data)),
		minio.PutObjectPartOptions{
			Md5Base64: base64.StdEncoding.EncodeToString(sum[:]), DisableContentSha256: true})
	return part.ETag, err
}

// Finish sends what is left, writes down what the file is, and puts it together.
// What it returns was read back from the store.
func (u *Upload) Finish(ctx context.Context, i Image) (*Image, error) {
	if err := u.sendRest(); err != nil {
		return nil, err
	}
	if err := u.completeImage(ctx, i); err != nil {
		return nil, err
	}
	found, unproven, err := u.s.image(ctx, u.key)
	if err != nil {
		return nil, err
	}
	if found == nil {
		return nil, outcome.Fail(fmt.Sprintf("the image %s did not arrive as it was sent", u.key), cmp.Or(unproven, "it is not there"),
			"run the command again: it starts again")
	}
	u.tidy(ctx)
	return found, nil
}

// completeImage joins the parts, and writes the proof of the file.
func (u *Upload) completeImage(ctx context.Context, i Image) error {
	i.Key = u.key
	i.Size = u.size
	prove := func(etag string) error {
		i.ETag = etag
		if err := u.s.proveImage(ctx, i); err != nil {
			return u.explain(fmt.Sprintf("could not write the proof of %s to the bucket %s", u.key, u.s.Name), err)
		}
		return nil
	}
	if err := prove(u.usualETag()); err != nil {
		return err
	}
	etag, err := u.complete(ctx)
	if err != nil || etag == i.ETag {
		return err
	}
	return prove(etag)
}

// sendRest sends the parts that are not under way yet, the first one last.
func (u *Upload) sendRest() error {
	if u.head == nil {
		return u.end(fmt.Errorf("the head of %s is not known", u.key))
	}
	if len(u.now) > 0 {
		u.flush()
	}
	u.under.Wait()
	if err := u.err(); err != nil {
		return err
	}
	first := u.first
	if len(u.head) > 0 {
		first = append(u.head, first...)
	}
	u.send(1, first)
	return u.err()
}

// Sent says how many parts were sent, and how many an earlier run had sent.
func (u *Upload) Sent() (sent, reused int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.sent, u.reused
}

// Stop ends an upload that will not be finished. What was sent stays for the next
// run, unless the content turned out to be wrong; then it is thrown away.
func (u *Upload) Stop(ctx context.Context, keep bool) error {
	_ = u.end(context.Canceled)
	if keep {
		return nil
	}
	err := u.s.objects.Client.AbortMultipartUpload(ctx, u.s.Name, u.key, u.id)
	if err != nil && !objects.Is(err, "NoSuchUpload") {
		return u.s.objects.Failed(fmt.Sprintf("could not remove the unfinished upload of %s", u.key), err)
	}
	return nil
}

// end lets no other part go out and waits for those under way.
func (u *Upload) end(why error) error {
	u.mu.Lock()
	if u.failed == nil {
		u.failed = why
	}
	u.mu.Unlock()
	u.under.Wait()
	return why
}
