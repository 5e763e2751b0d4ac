package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// peak is the peak resident memory of an ended process, in bytes.
func peak(s *os.ProcessState) int64 {
	if usage, ok := s.SysUsage().(*syscall.Rusage); ok {
		return usage.Maxrss << 10
	}
	return 0
}

// tick is the unit of processor time in /proc. It is the same on every Linux that Go runs on.
const tick = time.Second / 100

// process is what /proc says of a process.
type process struct {
	parent string
	own    time.Duration // processor time so far
	ended  time.Duration // that of its children that have ended
}

// readProcess returns the zero value for a process that has ended.
func readProcess(pid string) process {
	text, _ := os.ReadFile(filepath.Join("/proc", pid, "stat"))

	// The name, in parentheses, can contain anything. The state and the parent follow. Fields 11 to 14 are the ticks
	// in user and system mode, of the process and of its ended children.
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 15 {
		return process{}
	}

	spent := func(field int) time.Duration {
		ticks, _ := strconv.ParseInt(fields[field], 10, 64)
		return time.Duration(ticks) * tick
	}
	return process{parent: fields[1], own: spent(11) + spent(12), ended: spent(13) + spent(14)}
}

// ownCPU returns the CPU time so far of a process, without its children.
func ownCPU(pid int) time.Duration { return readProcess(strconv.Itoa(pid)).own }

// tree returns a process and its descendants, by their IDs.
func tree(root int) map[int]process {
	folders, _ := filepath.Glob("/proc/[0-9]*")
	children := map[string][]string{}
	all := map[string]process{}
	for _, folder := range folders {
		pid := filepath.Base(folder)
		p := readProcess(pid)
		children[p.parent] = append(children[p.parent], pid)
		all[pid] = p
	}

	found := map[int]process{}
	for queue := []string{strconv.Itoa(root)}; len(queue) > 0; queue = queue[1:] {
		pid, _ := strconv.Atoi(queue[0]) // the pattern and Itoa give only numbers
		found[pid] = all[queue[0]]
		queue = append(queue, children[queue[0]]...)
	}
	return found
}

// treeCPU returns the CPU time so far of a process and its descendants, including those that have ended.
func treeCPU(root int) (total time.Duration) {
	for _, p := range tree(root) {
		total += p.own + p.ended
	}
	return total
}

// suspend stops a process and its descendants until resume is called.
func suspend(root int) (resume func()) {
	processes := tree(root)
	send := func(signal syscall.Signal) {
		for pid := range processes {
			_ = syscall.Kill(pid, signal) // it may have ended
		}
	}

	send(syscall.SIGSTOP)
	return func() { send(syscall.SIGCONT) }
}
