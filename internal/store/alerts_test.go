package store

import "testing"

func TestAlertRecordHasOneVersionAndGoesWithTheEstate(t *testing.T) {
	s := newPlace(t).store(Terms{})
	ctx := t.Context()
	if text, err := s.AlertRecord(ctx, "a.json"); text != nil || err != nil || s.KeepAlertRecord(ctx, "a.json", []byte("[]")) == nil {
		t.Fatalf("without a bucket: %q, %v", text, err)
	}
	if err := s.Ensure(ctx); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"first", "second"} {
		if err := s.KeepAlertRecord(ctx, "a.json", []byte(want)); err != nil {
			t.Fatal(err)
		}
		if text, err := s.AlertRecord(ctx, "a.json"); string(text) != want {
			t.Errorf("%q, %v", text, err)
		}
	}
	if all, err := s.versions(ctx, "alerts/a.json"); len(all) != 1 || !disposable(all[0].Key) {
		t.Errorf("%v, %v", all, err)
	}
}
