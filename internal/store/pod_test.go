package store

import (
	"errors"
	"testing"
)

func TestCommandsWaitOnlyForThePod(t *testing.T) {
	p := newPlace(t)
	s := p.store(Terms{})
	pod := Request{Command: "bastide maintain staging --in-cluster", InCluster: true}
	task, err := p.store(Terms{}).Acquire(t.Context(), pod)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.AcquireAfterPod(t.Context(), pod); !errors.Is(err, ErrBusy) {
		t.Errorf("a second pod gets %v", err)
	}
	s.o.Notice = func(string) { task.Release(t.Context()) }
	held, err := s.AcquireAfterPod(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Release(t.Context())
	if _, err := s.AcquireAfterPod(t.Context(), request); !errors.Is(err, ErrBusy) {
		t.Errorf("a second command gets %v", err)
	}
}
