package store

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
)

// opaqueStore is object storage whose ETags say nothing about the content, as with a managed key.
type opaqueStore struct {
	loseJoin, loseAnswer, stall bool

	mu      sync.Mutex
	content map[string][]byte      // by ETag
	files   map[string]http.Header // by path
}

func (o *opaqueStore) keep(r *http.Request, data []byte) string {
	etag := fmt.Sprint("opaque", len(o.content))
	o.content[etag] = data
	if !r.URL.Query().Has("partNumber") {
		o.files[r.URL.Path] = r.Header.Clone()
		o.files[r.URL.Path].Set("ETag", etag)
	}
	return etag
}

func (o *opaqueStore) join(r *http.Request, body []byte) (string, error) {
	var parts struct {
		ETags []string `xml:"Part>ETag"`
	}
	if err := xml.Unmarshal(body, &parts); err != nil || o.loseJoin {
		return "", errors.Join(err, io.ErrClosedPipe)
	}
	var file []byte
	for _, etag := range parts.ETags {
		file = append(file, o.content[etag]...)
	}
	etag := o.keep(r, file)
	if o.loseAnswer {
		return "", io.ErrClosedPipe
	}
	return "<Result><Bucket>copies</Bucket><ETag>" + etag + "</ETag></Result>", nil
}

func (o *opaqueStore) RoundTrip(r *http.Request) (*http.Response, error) {
	if o.stall && r.Method == http.MethodPut {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	body, err := api.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	w := httptest.NewRecorder()
	file := o.files[r.URL.Path]
	switch {
	case r.Method == http.MethodDelete:
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodPut:
		w.Header().Set("ETag", o.keep(r, body))
	case r.URL.Query().Has("uploadId"):
		answer, err := o.join(r, body)
		if err != nil {
			return nil, err
		}
		w.Body.WriteString(answer)
	case r.URL.RawQuery != "": // a new upload, or an empty listing
		w.Body.WriteString("<Result><UploadId>1</UploadId></Result>")
	default:
		w.Header().Set("ETag", file.Get("ETag"))
		w.Header().Set("X-Amz-Meta-"+digestKey, file.Get("X-Amz-Meta-"+digestKey))
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(o.content[file.Get("ETag")]))
	}
	return w.Result(), nil
}

func (o *opaqueStore) open(t *testing.T) *Store {
	t.Helper()
	o.content = map[string][]byte{}
	o.files = map[string]http.Header{}
	env := map[string]string{"SCW_ACCESS_KEY": "key", "SCW_SECRET_KEY": "secret", "SCW_S3_ENDPOINT": "http://store.test"}
	storage, _, err := objects.New(api.Options{
		Estate:     &estate.Estate{Scaleway: estate.Scaleway{Project: project, Region: "fr-par"}},
		LookupEnv:  func(name string) (string, bool) { return env[name], env[name] != "" },
		Decorators: []api.Decorator{func(http.RoundTripper) http.RoundTripper { return o }},
	})
	if err != nil {
		t.Fatal(err)
	}
	return New(Options{Objects: storage, Bucket: "copies", Settle: time.Nanosecond})
}

func uploadSnapshot(t *testing.T, s *Store, data []byte) (Snapshot, error) {
	t.Helper()
	snap := Snapshot{Key: SnapshotPrefix + "one"}
	err := s.UploadSnapshot(t.Context(), &snap, func(to io.Writer) error {
		_, err := to.Write(data)
		return err
	})
	return snap, err
}

func TestETagsAreOpaque(t *testing.T) {
	data := disk()[:PartSize+100]
	for _, lost := range []bool{false, true} {
		s := (&opaqueStore{loseAnswer: lost}).open(t)
		snap, err := uploadSnapshot(t, s, data)
		if err != nil {
			t.Fatalf("answer lost %v: %v", lost, err)
		}
		if back, err := io.ReadAll(s.ReadSnapshot(t.Context(), snap)); err != nil || !bytes.Equal(back, data) {
			t.Errorf("answer lost %v: read %d bytes, %v", lost, len(back), err)
		}
		if _, _, err := upload(t.Context(), s, data); err != nil {
			t.Errorf("answer lost %v: the image: %v", lost, err)
		}
	}
}

func TestAnOlderFileOfTheSameSizeIsNotTheUpload(t *testing.T) {
	var o opaqueStore
	s := o.open(t)
	if _, err := uploadSnapshot(t, s, []byte("old")); err != nil {
		t.Fatal(err)
	}
	o.loseJoin = true
	_, err := uploadSnapshot(t, s, []byte("new"))
	wantError(t, err, outcome.Failed, "could not join")
}

func TestAStalledSnapshotSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := uploadSnapshot(t, (&opaqueStore{stall: true}).open(t), make([]byte, 1<<20))
		wantError(t, err, outcome.Failed, "the transfer stalled: no data moved for 30s", "check this machine's network")
		if strings.Contains(err.Error(), "continues") {
			t.Errorf("the upload was aborted, but: %v", err)
		}
	})
}
