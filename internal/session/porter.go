package session

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/door"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// A porter checks the way at this interval, and after a knock. Knocks alone are not enough: a firewall drops packets
// silently, and talosctl connects to public nodes by itself.
const (
	porterInterval = 10 * time.Second
	porterPause    = time.Second // the shortest time between two checks
)

// shutLimit is how long a command that has ended tries to shut the way.
const shutLimit = time.Minute

// shutNotice is how long shutting the way can take before the user gets a warning. An ordinary shutting changes the
// gateway once or twice, for about five seconds each.
const shutNotice = 20 * time.Second

// porter keeps the way to the nodes open for one command, and shuts it afterwards.
type porter struct {
	name   string       // what messages call the way to the nodes
	users  *door.Shared // the commands on this machine that need it
	right  string       // the permission set that changes it
	notice func(string)
	shut   func(error)                // gets the result of shutting it
	needed func(context.Context) bool // by another run, which holds the lock
	locked func() bool                // this command holds the lock
	knocks chan struct{}
	stop   func() // ends the checks; nil before open

	showShutting func() (end func()) // begins the activity; nil before open

	onlyCallers   bool          // the file has no admin.cidrs
	interruptions *atomic.Int64 // see Session.Interruptions

	mu     sync.Mutex
	way    scaleway.Switch
	caller *callerEntry // nil if the command has no address of its own
}

// open opens the way, and keeps it open until leave.
func (p *porter) open(ctx context.Context) error {
	if err := p.admit(ctx); err != nil {
		return err
	}
	p.showShutting = func() func() { return activity.Begin(ctx, "shutting "+p.name) }

	life, cancel := context.WithCancel(context.Background()) // a command still cleans up after Ctrl-C
	var watching sync.WaitGroup
	watching.Go(func() { p.watch(life) })
	p.stop = func() {
		cancel()
		watching.Wait()
	}
	return nil
}

// admit opens the way to the caller and to admin.cidrs.
func (p *porter) admit(ctx context.Context) error {
	if _, err := p.caller.add(ctx); err != nil {
		return err
	}
	return p.way.Open(ctx)
}

// watch reopens the way whenever another command has shut it, until ctx ends.
func (p *porter) watch(ctx context.Context) {
	failing := false
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.knocks:
		case <-time.After(porterInterval):
		}

		reopened, err := p.reopen(ctx)
		switch {
		case ctx.Err() != nil: // the command is ending, so there is nothing to report
		case reopened:
			p.interruptions.Add(1)
			p.notice("opened " + p.name + " again, because another command had shut it")
		case err != nil && !failing:
			p.notice("cannot keep " + p.name + " open: " + err.Error())
		}

		failing = err != nil
		_ = api.Sleep(ctx, porterPause) // the select above sees that ctx has ended
	}
}

func (p *porter) reopen(ctx context.Context) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	added, err := p.caller.add(ctx)
	if err != nil {
		return false, err
	}
	reopened, err := p.way.Reopen(ctx, p.locked())
	return added || reopened, err
}

// openForLock opens the way for a run that has just taken the lock, and must not wait for the next check.
func (p *porter) openForLock(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.admit(ctx); err != nil {
		p.notice(p.name + " may be closed for the run that holds the lock: " + err.Error())
	}
}

// leave shuts the way, even if the run was stopped. If another command on this machine still needs it, such as a shell
// of bastide door, that one shuts it. So does a run that holds the lock.
func (p *porter) leave() {
	if p.stop != nil {
		p.stop()
		defer p.showShutting()()
	}
	defer p.users.Close()

	slow := time.AfterFunc(shutNotice, func() { p.notice("still shutting " + p.name + "; Ctrl-C might leave it open") })
	defer slow.Stop()

	ctx, cancel := context.WithTimeout(context.Background(), shutLimit)
	defer cancel()
	callerErr := p.withdrawCaller(ctx)
	if callerErr != nil && !errors.Is(callerErr, scaleway.ErrUnsynced) {
		return
	}
	if err := p.way.Withdraw(ctx); err != nil {
		p.notice(p.name + " might still admit ranges of this file that up has not applied: " + err.Error())
	}

	if !p.users.Last() {
		return
	}
	if !p.onlyCallers && p.needed(ctx) {
		p.notice(p.name + " stays open to admin.cidrs, because another run holds the lock")
		return
	}

	if err := p.way.Shut(ctx); err != nil {
		p.notice(p.name + " might stay open to admin.cidrs") // maintain might not exit for days
		p.shut(p.notShut(err))
		return
	}

	if callerErr == nil {
		p.shut(nil)
	}
	if p.needed(ctx) { // it took the lock just now, and may have found the way still open
		p.openForLock(ctx)
	}
}

// withdrawCaller removes the command's own address, even while another run holds the lock.
func (p *porter) withdrawCaller(ctx context.Context) error {
	entry := p.caller
	p.caller = nil // so that openForLock does not add it again

	err := entry.withdraw(ctx)
	if err != nil {
		p.notice(p.name + " might stay open to " + entry.address.String())
		p.shut(outcome.Fail("could not shut "+p.name+" after the command", err.Error(),
			advice.Sayf("shut it with `%s`, using an API key with %s", SweepCommand(), p.right)))
	}
	return err
}

func (p *porter) notShut(err error) error {
	what := "could not shut " + p.name + " after the command"
	again := advice.Bastide("door", advice.Env, "--", "true")
	if api.Forbidden(err) {
		return outcome.Fail(what, "Scaleway refused the change",
			advice.Sayf("shut it with `%s`, using an API key with %s", again, p.right))
	}
	return outcome.Fail(what, err.Error(), advice.Sayf("when that is fixed, shut it with `%s`", again))
}
