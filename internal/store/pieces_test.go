package store

import (
	"bytes"
	"crypto/rand"
	"io"
	"testing"
)

func TestPiecesAndLargePartsComeBackInOrder(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s := newPlace(t).store(Terms{})
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(s.Ensure(ctx))
	data := make([]byte, 10<<20)
	_, _ = rand.Read(data)
	write := func(to io.Writer) error { _, err := to.Write(data); return err }
	copies := PointCopies{s}
	for limit, want := range map[int64]int{5 << 20: 2, 4<<20 + 1: 3} {
		sizes, err := (&pieces{ctx: ctx, store: s, file: copies.key("id", "part"), limit: limit}).fill(write)
		check(err)
		var back bytes.Buffer
		check(copies.Download(ctx, "id", CopyPart{Name: "part", Pieces: sizes}, &back))
		if len(sizes) != want || !bytes.Equal(back.Bytes(), data) {
			t.Errorf("the pieces %v are not the file", sizes)
		}
	}
	staged := Staged{s, StagedImports + "large"}
	check(staged.Upload(ctx, 9e9, write))
	var back bytes.Buffer
	check(staged.Download(ctx, int64(len(data)), &back))
	if !bytes.Equal(back.Bytes(), data) || int64(partSizeFor(1e12+1))*mostParts <= 1e12 {
		t.Error("larger parts are not the file")
	}
}
