package baremetal

import (
	"regexp"
	"slices"
)

// programs are those of this machine that a rescue system has. With the options below, none of
// them starts others, reads a path from a file, or changes this machine, even if the region runs
// as root.
// Those with true may read disks; dd may write them too.
var programs = map[string]bool{"cat": true, "cmp": true, "dd": true, "head": true, "sha256sum": true, "tail": true, "wc": true,
	"curl": false, "cut": false, "grep": true, "gzip": false, "sleep": false, "sync": false, "tar": false, "tr": false, "uname": false,
	"xz": false, "zstd": false}

// options are all that a program gets here, if it has some that read paths from a file, such as
// xz --files.
var options = map[string]*regexp.Regexp{
	"curl": regexp.MustCompile(`^(-[fsSLIkvo]+|-[HrCm]|--(fail|silent|show-error|location|head|output|header|range|continue-at|max-time|` +
		`connect-timeout|retry|retry-delay|retry-all-errors|retry-connrefused|speed-limit|speed-time))$`),
	"gzip": compressing, "xz": compressing, "zstd": compressing,
	"sha256sum": regexp.MustCompile(`^-[bt]$`),
	"tar":       regexp.MustCompile(`^(-cSf|--format=posix|--sparse-version=1\.0)$`),
	"wc":        regexp.MustCompile(`^-[clmw]+$`),
}

var compressing = regexp.MustCompile(`^(-[cdfkoqvzT0-9]+|--(decompress|stdout|sparse|no-sparse|long=[0-9]+))$`)

// installed says whether a rescue system has a program, if this machine does.
func (r *rescue) installed(name string) bool {
	_, ok := programs[name]
	own := slices.Contains([]string{"sudo", "sh", "bash", "which", "lsblk", "blkdiscard", "wipefs", "mdadm", "apt-get",
		"ls", "cryptsetup"}, name)
	r.mu.Lock()
	defer r.mu.Unlock()
	return (ok || own) && !slices.Contains(r.lacks, name)
}
