package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"
)

// watchPod runs a command, and prints when the pod store-0 was deleted and its successor was ready, in nanoseconds.
const watchPod = `
state() { kubectl get pod store-0 --ignore-not-found -o "jsonpath=$1"; }
old=$(state '{.metadata.uid}')
"$@" &
while [ "$(state '{.metadata.uid}{.metadata.deletionTimestamp}')" = "$old" ]; do sleep 0.1; done
down=$(date +%s%N)
until state '{.metadata.uid} {.status.conditions[?(@.type=="Ready")].status}' | grep -v "$old" | grep -q True; do
	sleep 0.1
done
up=$(date +%s%N)
wait $!
echo "= $down $up"`

const movePod = `node=$(kubectl get pod store-0 -o 'jsonpath={.spec.nodeName}')
kubectl cordon "$node" && kubectl delete pod store-0 --wait=false`

// measureClaim compares an application's downtime in the restore of its claim with that in a move to another node.
func measureClaim(ctx context.Context, c config, w io.Writer) error {
	c.env = restoreEstate
	s, err := open(ctx, c, size{1, 2}, 1)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	env := s.Stage.Env
	for _, args := range [][]string{{"up", env, "--yes"}, {"backup", "create", env}} {
		if _, err = s.bastide(ctx, args...); err != nil {
			return err
		}
	}
	restored, err := s.podDowntime(ctx, c.binary, "restore", env, "--namespace", "default", "--claim", "data-store-0",
		"--confirm", "restore")
	if err != nil {
		return err
	}
	moved, err := s.podDowntime(ctx, "sh", "-ec", movePod)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "down in the restore of a claim: %.1f s, %.2f times the %.1f s of a move to another node\n",
		restored.Seconds(), restored.Seconds()/moved.Seconds(), moved.Seconds())
	return err
}

func (s *scene) podDowntime(ctx context.Context, command ...string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute) // a command that fails deletes no pod
	defer cancel()
	o, err := s.bastide(ctx, append([]string{"door", s.Stage.Env, "--", "sh", "-ec", watchPod, "sh"}, command...)...)
	if err != nil {
		return 0, err
	}
	var down, up time.Duration
	_, err = fmt.Sscan(o.output[strings.LastIndex(o.output, "=")+1:], &down, &up)
	return up - down, err
}
