//go:build linux

package metal

import (
	"path/filepath"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/sim/hardware"
)

type inContainer struct{}

func (inContainer) String() string        { return "container" }
func (inContainer) RequiresInstall() bool { return false }
func (inContainer) InContainer() bool     { return true }

func TestAContainerTakesTheFirstConfiguration(t *testing.T) {
	b := boot{Memory: t.TempDir()}
	const schematic = `customization: {embeddedMachineConfiguration: "{apiVersion: v1alpha1, kind: NetworkDefaultActionConfig, ingress: block}\n"}`
	if err := b.embed(hardware.TalosImage{Version: "v1.14.1", Text: schematic}); err != nil {
		t.Fatal(err)
	}
	config, err := configloader.NewFromFile(filepath.Join(b.Memory, "upper", constants.EmbeddedConfigDirectory, constants.ConfigFilename))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := config.ValidateAsClient(inContainer{}); err != nil {
		t.Error(err)
	}
	if action := config.NetworkRules().DefaultAction(); action.String() != "block" {
		t.Errorf("the firewall's default is %s, want block", action)
	}
}
