package rehearsal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
)

// RealCilium changes the copy of the file so that real nodes run Cilium's real chart. They run the real
// agent and operator if this machine has them; otherwise lack says why they run stand-ins.
func (s *Stage) RealCilium(e *estate.Estate, getenv func(string) string) (lack string, err error) {
	version := strings.TrimPrefix(e.Addons.Cilium.Version, "v")
	// The error can be ignored here, because the region reports missing programs when it starts.
	programs, _ := metal.Find(func(name string) (string, error) { return program.Find(getenv, name) })
	agent := metal.CiliumImage
	operator := metal.CiliumOperatorImage
	if err := metal.RunsCilium(programs, version); err != nil {
		agent = "quay.io/cilium/cilium"
		operator = "quay.io/cilium/operator-generic"
		lack = err.Error()
	}
	// The chart names images by digests that the region cannot have.
	settings := []estate.Setting{{Key: "image.override", Value: agent + ":v" + version},
		{Key: "operator.image.override", Value: operator + ":v" + version},
		{Key: "envoy.enabled", Value: false}}
	for _, key := range []string{
		"securityContext.capabilities.ciliumAgent", "securityContext.capabilities.cleanCiliumState",
	} {
		if all, is := cilium.Value(e, key).([]any); is && !metal.RaisesLimits() {
			settings = append(settings, estate.Setting{
				Key: key, Value: slices.DeleteFunc(slices.Clone(all), func(c any) bool { return c == "SYS_RESOURCE" }),
			})
		}
	}
	return lack, s.setCiliumValues(settings)
}

// setCiliumValues writes settings below addons.cilium.values in the copy of the file.
func (s *Stage) setCiliumValues(settings []estate.Setting) error {
	var encodeErr error
	err := s.edit(func(root *yaml.Node) {
		for _, setting := range settings {
			at := root
			for key := range strings.SplitSeq("addons.cilium.values."+setting.Key, ".") {
				at = value(at, key, yaml.MappingNode)
			}
			if err := at.Encode(setting.Value); err != nil {
				encodeErr = fmt.Errorf("setting %s: %w", setting.Key, err)
				return
			}
		}
	})
	return errors.Join(encodeErr, err)
}
