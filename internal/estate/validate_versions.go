package estate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/compatibility"
)

var (
	talosVersion      = regexp.MustCompile(`^v1\.([0-9]{1,3})\.[0-9]{1,3}(-(alpha|beta|rc)\.[0-9]{1,3})?$`)
	kubernetesVersion = regexp.MustCompile(`^1\.[0-9]{1,3}\.[0-9]{1,3}(-(alpha|beta|rc)\.[0-9]{1,3})?$`)
	extensionName     = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]*[a-z0-9])?/[a-z0-9]([a-z0-9._-]*[a-z0-9])?$`)
)

const whyOneRelease = "it has to name one release, so that only the file changes what nodes run"

// unsupported refuses a version with which bastide cannot configure a node. A cluster can still run it.
func (s *source) unsupported(path, what, why, hint string) {
	before := len(s.problems)
	s.refuse(path, what, why, hint)
	if len(s.problems) > before {
		s.problems[before].unsupported = true
	}
}

func (s *source) validateTalos(t *Talos) {
	if talosVersion.MatchString(t.Version) {
		if m, known := MinorOf(t.Version); !known && !m.Assumed {
			s.unsupported("talos.version", t.Version+" is not supported by this version of bastide",
				fmt.Sprintf("it supports Talos from 1.%d on", TalosMinors[0].Minor),
				fmt.Sprintf("choose a v1.%d release, or another version of bastide", ProvenTalos().Minor))
		}
	} else if t.Version != "" {
		s.refuse("talos.version", quoted(t.Version)+" is not a Talos version", whyOneRelease,
			"write all three numbers, such as "+ProvenTalos().Newest)
	}
	s.validateExtensions("talos.extensions", t.Extensions)
	s.validateKernelArgs(t.KernelArgs)
	s.oneOf("talos.image.source", t.Image.Source, imageSources, "bastide reads only these forms")
}

// imageSources are the Image Factory's forms of the disk, its default first. It publishes
// no checksums, but a zstd frame has one of its content.
var imageSources = []string{"raw.zst", "raw.xz", "qcow2"}

// kernelArgument is one word of printable ASCII.
var kernelArgument = regexp.MustCompile(`^[!-~]{1,256}$`)

// ownedArguments decide what the node is and where its configuration comes from.
var ownedArguments = []string{"talos.platform", "talos.config"}

func (s *source) validateKernelArgs(args []string) {
	for i, arg := range args {
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "-"), "=")
		switch {
		case !kernelArgument.MatchString(arg):
			s.refuse(indexed("talos.kernelArgs", i), quoted(arg)+" is not one kernel argument", "each is one word without spaces",
				"write a list item for each argument")
		case slices.Contains(ownedArguments, name):
			s.refuse(indexed("talos.kernelArgs", i), name+" cannot be set here", "bastide decides it", "remove it")
		}
	}
	s.noRepeat("talos.kernelArgs", args)
}

func (s *source) validateExtensions(path string, names []string) {
	for i, name := range names {
		if extensionName.MatchString(name) {
			continue
		}
		hint := "write it as the image factory lists it, such as siderolabs/gvisor"
		if !strings.Contains(name, "/") && dnsLabel.MatchString(name) {
			hint = "did you mean siderolabs/" + name + "?"
		}
		if strings.ContainsAny(name, ":@") {
			hint = "leave out tag and digest: the extension's version follows from that of Talos"
		}
		s.refuse(indexed(path, i), quoted(name)+" is not the name of a system extension",
			"the schematic names extensions as vendor/name", hint)
	}
	s.noRepeat(path, names)
}

// validateVersions checks with the machinery library that this Talos runs this Kubernetes.
func (s *source) validateVersions(e *Estate) {
	if v := e.Kubernetes.Version; !kubernetesVersion.MatchString(v) {
		if v != "" {
			s.refuse("kubernetes.version", quoted(v)+" is not a Kubernetes version", whyOneRelease,
				"write all three numbers, such as 1.36.3")
		}
		return
	}
	if !talosVersion.MatchString(e.Talos.Version) || s.silenced("talos.version") {
		return // nothing to compare with
	}
	m, _ := MinorOf(e.Talos.Version)
	if m.BeyondLibrary && !m.Assumed {
		if minor := minorOf(e.Kubernetes.Version); minor < minorOf(m.Oldest) || minor > minorOf(m.Latest) {
			s.unsupported("kubernetes.version", e.Kubernetes.Version+" does not run on Talos "+e.Talos.Version,
				"that runs Kubernetes "+m.Oldest+" to "+m.Latest, "change one of the two versions so that they match")
		}
		return
	}
	if e.Kubernetes.Unknown() {
		if !m.Assumed { // otherwise the node decides
			s.unsupported("kubernetes.version", e.Kubernetes.Version+" does not run on Talos "+e.Talos.Version,
				"that runs Kubernetes up to "+m.Latest, "choose a "+m.Latest+" release, or a later Talos")
		}
		return
	}
	// A later Talos runs no Kubernetes that an earlier one has dropped.
	talos, err := compatibility.ParseTalosVersion(&machine.VersionInfo{Tag: e.Talos.Form()})
	if err != nil {
		s.refuse("talos.version", "cannot be read", err.Error(), "write all three numbers")
		return
	}
	kubernetes, err := compatibility.ParseKubernetesVersion(e.Kubernetes.Version)
	if err != nil {
		s.refuse("kubernetes.version", "cannot be read", err.Error(), "write all three numbers")
		return
	}
	if err := kubernetes.SupportedWith(talos); err != nil {
		s.unsupported("kubernetes.version",
			fmt.Sprintf("%s does not run on Talos %s", e.Kubernetes.Version, e.Talos.Version), err.Error(),
			"change one of the two versions so that they match")
	}
}
