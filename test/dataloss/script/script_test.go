package script

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bastide/test/dataloss/surface"
)

func TestGeneratedHistoriesCanBeSavedAndHaveEveryStep(t *testing.T) {
	var all strings.Builder
	for seed := range uint64(1200) {
		generate := []func(uint64) History{Generate, WithPod, WithSpareWorker, WithColleague}[seed%4]
		h := generate(seed)
		if read, err := Parse("# why\n\n" + h.String()); err != nil || !slices.Equal(read, generate(seed)) {
			t.Fatalf("seed %d: %v\n%s", seed, err, h)
		}
		all.WriteString(h.String())
	}
	wanted := append(strings.Split("without,poison,lose volume,lose claim,lose database,lose namespace,wait,status,maintain,up,again,undo,"+
		"round old,round kill,round refuse,lose application,retain,destroy,restore etcd,checkout=,"+
		"colleague clone,upgrade without,retag database,retag copy,rename database,delete database,delete copy,hand over,dismiss copies,"+
		"protect server,copy disk,copy server,rename server,rename disk,"+
		"lose host,repair hosts,"+
		"follow to=,follow restore,follow accept,stop a,start a,rescue,typo=,iam,keys=1,file=1,keys=1 file=1,"+
		"recover,restore cluster copy=,restore database,restore namespace,restore claim b,restore claims", ","), faults...)
	for name, versions := range surface.Edits {
		wanted = append(wanted, fmt.Sprint("edit ", name, " to=", len(versions)-1))
	}
	for name := range surface.Commands {
		wanted = append(wanted, "\n"+name)
	}
	for call := range Calls {
		wanted = append(wanted, "="+call)
	}
	for _, words := range wanted {
		if !strings.Contains(all.String(), words) {
			t.Errorf("no history has %q", words)
		}
	}
}

func TestHistoriesOfLocalDataCanBeSavedAndHaveEveryStep(t *testing.T) {
	var all strings.Builder
	for seed := range uint64(200) {
		h := []func(uint64) History{WithHostPath, WithLocalVolume}[seed%2](seed)
		if read, err := Parse(h.String()); err != nil || !slices.Equal(read, h) {
			t.Fatalf("seed %d: %v\n%s", seed, err, h)
		}
		all.WriteString(h.String())
	}
	for words := range strings.SplitSeq("bare=1,lose host,lose server,lose disk,allow deletion,remove node,remove pool,remove volumes,"+
		"reinstall,replace,replace other,destroy,local=1,revert,recover,kill-", ",") {
		if !strings.Contains(all.String(), words) {
			t.Errorf("no history has %q", words)
		}
	}
}

func TestAMisspeltStepIsRefused(t *testing.T) {
	for _, line := range []string{"restore", "wait 1d", "lose disk", "with host path", "backup refuse=snapshots",
		"write kill-after=any", "up kill-after=any nth=0"} {
		if _, err := Parse("write\n" + line); err == nil || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestShrinkKeepsOnlyWhatTheFailureNeeds(t *testing.T) {
	h := History{"write", "backup refuse=any nth=2", "wait 7h", "up", "restore database kill-after=load", "copy", "write", "status"}
	got := Shrink(h, func(h History) bool {
		return strings.Contains(h.String(), "backup") && strings.Contains(h.String(), "kill-after")
	})
	if want := (History{"backup", "restore database kill-after=load", "status"}); !slices.Equal(got, want) {
		t.Errorf("got\n%s", got)
	}
}
