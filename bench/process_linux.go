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

// treeCPU returns the CPU time so far of a process and its descendants, including those that have ended.
func treeCPU(root int) time.Duration {
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	children := map[string][]string{}
	used := map[string]int64{}
	for _, file := range stats {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // it has ended
		}
		// The name, in parentheses, can contain anything. The state and the parent follow. Fields 11 to 14 are the ticks
		// in user and system mode, of the process and of its ended children.
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
		if len(fields) < 15 {
			continue
		}
		pid := filepath.Base(filepath.Dir(file))
		children[fields[1]] = append(children[fields[1]], pid)
		for _, f := range fields[11:15] {
			n, _ := strconv.ParseInt(f, 10, 64)
			used[pid] += n
		}
	}

	var ticks int64
	for queue := []string{strconv.Itoa(root)}; len(queue) > 0; queue = queue[1:] {
		ticks += used[queue[0]]
		queue = append(queue, children[queue[0]]...)
	}
	return time.Duration(ticks) * (time.Second / 100) // USER_HZ, the same on every Linux that Go runs on
}
