//go:build cluster || soak

package sim_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

const metals = "/baremetal/v1/zones/fr-par-2/servers"

// TestMetalBootsWhatIsOnItsDisk orders a server, writes an image from the rescue system, and
// finds Talos at the public address.
func TestMetalBootsWhatIsOnItsDisk(t *testing.T) {
	s := newSite(t)
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	key, err := ssh.NewSignerFromKey(private)
	if err != nil {
		t.Fatal(err)
	}
	known := s.call("POST", "/iam/v1alpha1/ssh-keys", body{"project_id": project, "name": "k", "public_key": string(ssh.MarshalAuthorizedKey(key.PublicKey()))})
	made := s.call("POST", metals, body{"name": "edge-01", "project_id": project, "offer_id": "8779d2c1-cd10-4a34-a006-cb5b1fb5cbc7"})
	path := fmt.Sprint(metals, "/", made["id"])
	address := ""
	for address == "" {
		for _, ip := range s.call("GET", path, nil)["ips"].([]any) {
			if ip.(body)["version"] == "IPv4" {
				address = fmt.Sprint(ip.(body)["address"])
			}
		}
	}
	booted := s.call("POST", path+"/reboot", body{"boot_type": "rescue", "ssh_key_ids": []any{known["id"]}})
	url := s.access.Factory + "/image/376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba/v1.13.5/metal-amd64.raw.zst"
	script := fmt.Sprintf("echo %s | sudo -S bash -c 'set -euo pipefail; curl -fsSL %s | zstd -dc | "+ // in the first boot, sdb is at the first port
		"dd of=/dev/sdb bs=4M iflag=fullblock conv=sparse,fsync status=none'", booted["rescue_server"].(body)["password"], url)
	if out, err := s.rescue(address, key, script); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	s.call("POST", path+"/reboot", body{"boot_type": "normal"})
	if found := s.node(address); !strings.Contains(found, "talos.platform=metal") {
		t.Errorf("the node has %s", found)
	}
}

// rescue waits for a rescue system and runs a script on it.
func (s *site) rescue(address string, key ssh.Signer, script string) ([]byte, error) {
	config := &ssh.ClientConfig{User: "rescue", Auth: []ssh.AuthMethod{ssh.PublicKeys(key)}, HostKeyCallback: ssh.InsecureIgnoreHostKey()}
	for {
		client, err := ssh.Dial("tcp", fmt.Sprintf("%s:%d", address, s.access.RescueSSH), config)
		if err != nil {
			if s.Context().Err() != nil {
				return nil, errors.Join(err, s.Context().Err())
			}
			continue
		}
		defer client.Close()
		session, err := client.NewSession()
		if err != nil {
			return nil, err
		}
		return session.CombinedOutput(script)
	}
}
