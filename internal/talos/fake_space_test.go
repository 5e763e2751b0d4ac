package talos

import (
	"context"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/types/known/emptypb"
)

// raised are the alarms of the whole cluster, which every member tells; the farm is locked.
func (f *fakeFarm) raised() []*machine.EtcdMemberAlarm {
	out := slices.Clone(f.alarms)
	for _, n := range f.order {
		if n.alarm != machine.EtcdMemberAlarm_NONE {
			out = append(out, &machine.EtcdMemberAlarm{MemberId: n.id, Alarm: n.alarm})
		}
	}
	return out
}

// alarmTexts are the alarms as etcd lists them among the errors of its status.
func (f *fakeFarm) alarmTexts() (out []string) {
	for _, a := range f.raised() {
		out = append(out, (&etcdserverpb.AlarmMember{MemberID: a.MemberId, Alarm: etcdserverpb.AlarmType(a.Alarm)}).String())
	}
	return out
}

func (n *fakeNode) EtcdAlarmList(context.Context, *emptypb.Empty) (*machine.EtcdAlarmListResponse, error) {
	n.farm.mu.Lock()
	defer n.farm.mu.Unlock()
	return &machine.EtcdAlarmListResponse{Messages: []*machine.EtcdAlarm{{MemberAlarms: n.farm.raised()}}}, nil
}

// EtcdAlarmDisarm clears all alarms of all members.
func (n *fakeNode) EtcdAlarmDisarm(context.Context, *emptypb.Empty) (*machine.EtcdAlarmDisarmResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	n.did("EtcdAlarmDisarm")
	cleared := f.raised()
	f.alarms = nil
	for _, m := range f.order {
		m.alarm = machine.EtcdMemberAlarm_NONE
	}
	return &machine.EtcdAlarmDisarmResponse{Messages: []*machine.EtcdAlarmDisarm{{MemberAlarms: cleared}}}, nil
}

func (n *fakeNode) EtcdDefragment(context.Context, *emptypb.Empty) (*machine.EtcdDefragmentResponse, error) {
	n.farm.mu.Lock()
	defer n.farm.mu.Unlock()
	n.did("EtcdDefragment")
	n.size = n.inUse
	return &machine.EtcdDefragmentResponse{}, nil
}

// Processes shows etcd with the flags that it had when it was first seen in this boot.
func (n *fakeNode) Processes(context.Context, *emptypb.Empty) (*machine.ProcessesResponse, error) {
	n.farm.mu.Lock()
	defer n.farm.mu.Unlock()
	if _, seen := n.etcdFlags[n.boot]; !seen {
		p, err := n.farm.parsed(n.active)
		if err != nil {
			return nil, err
		}
		flags := ""
		for flag, values := range p.Cluster().Etcd().ExtraArgs() {
			flags += " --" + flag + "=" + values[0]
		}
		n.etcdFlags = map[int]string{n.boot: flags}
	}
	return &machine.ProcessesResponse{Messages: []*machine.Process{{Processes: []*machine.ProcessInfo{
		{Command: "etcd", Args: "etcd --name=of-a-pod --data-dir=/data --quota-backend-bytes=1"},
		{Command: "etcd", Args: "/usr/local/bin/etcd --data-dir=/var/lib/etcd --name=" + n.name + n.etcdFlags[n.boot]},
	}}}}, nil
}
