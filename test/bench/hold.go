package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"bastide/internal/outcome/shell"
)

const holdInstructions = `
The simulated region keeps running, with its delays on. In another shell of the same network namespace:
  . %[1]s/env.sh
  %[2]s plan %[3]s --debug
delays off:  curl --data-binary @%[1]s/delays-off.json "$SCW_API_URL/sim/faults"
delays on:   curl --data-binary @%[1]s/delays-on.json "$SCW_API_URL/sim/faults"
stop:        Ctrl-C, or kill %[4]d
`

// hold switches the delays on, prints how to use the region, and waits until the benchmark is interrupted.
func (s *scene) hold(ctx context.Context, c config) error {
	on, onErr := delayScript(c.tableSpeed, added, 0, c.bastion)
	off, offErr := delayScript(c.tableSpeed, 0, 0, 0)
	if err := errors.Join(onErr, offErr); err != nil {
		return err
	}

	exports := shell.Exports(append(s.Stage.Environ(s.Access), "SCW_CONFIG_PATH="+os.DevNull))
	files := map[string][]byte{"env.sh": []byte(exports), "delays-on.json": on, "delays-off.json": off}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(s.Stage.Dir, name), text, 0o600); err != nil {
			return err
		}
	}

	if err := s.slow(ctx, c.tableSpeed, added, 0, c.bastion); err != nil {
		return err
	}
	fmt.Printf(holdInstructions, shell.Path(s.Stage.Dir), shell.Path(c.binary), shell.Path(s.Stage.Env), os.Getpid())
	<-ctx.Done()
	return nil
}
