package podnetwork

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Plugin is the CNI plug-in flannel. It calls the plug-in bridge to connect a pod, with an
// address from the node's range.
func Plugin(in io.Reader, out io.Writer) error {
	var config struct {
		Name       string         `json:"name"`
		CNIVersion string         `json:"cniVersion"`
		Delegate   map[string]any `json:"delegate"`
	}
	if err := json.NewDecoder(in).Decode(&config); err != nil {
		return fmt.Errorf("its configuration: %w", err)
	}
	subnet, err := os.ReadFile(subnetFile)
	if err != nil && os.Getenv("CNI_COMMAND") == "ADD" {
		return fmt.Errorf("flannel does not run on this node yet: %w", err)
	}
	bridge := map[string]any{"type": "bridge", "bridge": "cni0", "isGateway": true}
	maps.Copy(bridge, config.Delegate)
	bridge["name"], bridge["cniVersion"] = config.Name, config.CNIVersion
	bridge["ipam"] = map[string]any{"type": "host-local", "ranges": [][]map[string]string{{{"subnet": strings.TrimSpace(string(subnet))}}}}
	text, err := json.Marshal(bridge)
	if err != nil {
		return err
	}
	self, err := os.Executable() // all plug-ins are in one folder
	if err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(filepath.Dir(self), "bridge"))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(text), out, os.Stderr
	return cmd.Run()
}
