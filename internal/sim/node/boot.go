package node

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/resources/v1alpha1"
)

// boot is the start of the operating system, up to the end of its boot sequence.
func (n *node) boot() error {
	if err := n.etcd.membership.activate(); err != nil {
		return fmt.Errorf("registering etcd's membership: %w", err)
	}
	n.setSequence("initialize")
	n.setStage(stageBooting)
	if err := n.spend(n.ctx, firmwareTime+kernelTime); err != nil {
		return err
	}
	n.console.printf("Talos %s", n.version())
	for _, id := range []string{"udevd", "machined", "auditd", "syslogd", "containerd", "dashboard"} {
		n.services.start(id)
	}
	n.services.begin("apid")
	n.publishHardware()
	if !n.leased() || n.staysSilent() { // no lease: nothing to wait for but a lease
		<-n.ctx.Done()
		return context.Cause(n.ctx)
	}
	n.linkUp()
	n.publishNetwork()
	n.publishBeliefs()
	n.put(v1alpha1.NewAcquireConfigSpec())
	n.setSequence("boot")
	if err := n.acquire(); err != nil {
		return err
	}
	return n.start()
}

// acquire finds the machine configuration: on STATE, in the user data, or through
// maintenance mode. It returns when the node has a complete one.
func (n *node) acquire() error {
	if sys := n.disks.system(); sys.State {
		if err := opens(sys.StateKeys, keysOf(sys.Meta, sys.uuid)); err != nil {
			return n.stuck("STATE", err)
		}
	}
	if raw, err := n.disks.system().savedConfig(); err != nil {
		return fmt.Errorf("reading STATE: %w", err)
	} else if raw != nil {
		cfg, err := n.load(raw)
		if err != nil {
			return n.never(fmt.Errorf("the configuration on STATE: %w", err))
		}
		n.console.printf("loaded config from STATE partition")
		n.mu.Lock()
		n.persistent = cfg // without a resource: Talos publishes that only when it writes STATE
		n.mu.Unlock()
		n.setConfig(cfg, false)
	}
	if n.configured() {
		return nil
	}
	if text := n.disks.system().running.embedded(); text != "" {
		cfg, err := n.load([]byte(text))
		if err != nil {
			return n.never(fmt.Errorf("the embedded configuration: %w", err))
		}
		n.console.printf("loading embedded config")
		n.setConfig(cfg, true)
	}
	if n.configured() {
		return nil
	}
	raw, err := n.userData()
	if err != nil {
		return err
	}
	if len(raw) > 0 {
		cfg, err := n.load(raw)
		if err != nil {
			return n.never(err)
		}
		n.console.printf("storing config from platform %s", n.disks.system().running.platform())
		n.setConfig(cfg, true)
		if cfg.CompleteForBoot() {
			return n.disks.system().saveConfig(raw)
		}
	}
	return n.maintain()
}

// load decodes and validates a configuration.
func (n *node) load(raw []byte) (config.Provider, error) {
	cfg, err := decodeConfig(n.version(), raw)
	if err != nil {
		return nil, err
	}
	if err := knows(n.version(), cfg); err != nil {
		return nil, err
	}
	if _, err := validate(n.version(), cfg, cloudMode{}); err != nil {
		return nil, err
	}
	if _, err := cfg.RuntimeValidate(n.ctx, n.resources, cloudMode{}); err != nil {
		return nil, err
	}
	return cfg, nil
}

// never retries a broken configuration until the boot ends: Talos does not go back to
// maintenance mode.
func (n *node) never(why error) error {
	for {
		n.console.printf("failed to load config: %v", why)
		n.events.publish(&machine.ConfigLoadErrorEvent{Error: why.Error()}, "")
		if err := n.spend(n.ctx, metadataRetry); err != nil {
			return err
		}
	}
}

// start runs the services of a configured node.
func (n *node) start() error {
	cfg := n.config()
	if n.cannotWrite() {
		return n.stuck("STATE", syscall.EIO)
	}
	if err := n.disks.system().saveConfig(mustBytes(n.persisted())); err != nil {
		return fmt.Errorf("writing STATE: %w", err)
	}
	n.linkUp() // the configuration may have added VLANs
	n.drop(v1alpha1.NewAcquireConfigSpec())
	n.put(v1alpha1.NewAcquireConfigStatus())
	n.publishConfigured()
	n.spawn(n.watchConfig)
	n.spawn(n.syncTime)
	if cfg.Machine().Type().IsControlPlane() {
		if err := n.openControlPlaneAPI(); err != nil {
			return err
		}
	} else {
		n.services.health("apid", "dial tcp 127.0.0.1:50000: connect: connection refused")
		n.spawn(n.openWorkerAPI)
	}
	if err := n.spend(n.ctx, provisionTime); err != nil {
		return err
	}
	if err := n.provision(cfg); err != nil {
		return n.stuck("EPHEMERAL", err)
	}
	if err := n.disks.findUserDisks(cfg); err != nil {
		return n.stuck("of machine.disks", err)
	}
	n.provisionUserVolumes(cfg)
	if err := n.spend(n.ctx, criTime); err != nil {
		return err
	}
	n.services.start("cri")
	n.mu.Lock()
	n.criUp = true
	n.mu.Unlock()

	need := []string{"apid", "kubelet"}
	if n.isControlPlane() {
		need = append(need, "trustd")
	}
	if n.isControlPlane() && !n.etcd.membership.isActive() {
		need = append(need, "etcd")
	}
	booted := n.services.await(need)
	n.spawn(n.trackEndpoints)
	if cfg.Machine().Type().IsControlPlane() {
		n.spawn(n.serveTrustd)
		n.spawn(n.etcd.run)
		n.spawn(n.apiserver.run)
		n.spawn(n.applyManifests)
		n.spawn(n.grantAccess)
	}
	n.spawn(n.kubelet.run)
	return n.awaitServices(booted)
}

// stuck is a boot that waits for a volume that never comes.
func (n *node) stuck(volume string, why error) error {
	n.console.printf("volume %s: %v", volume, why)
	<-n.ctx.Done()
	return context.Cause(n.ctx)
}

// awaitServices ends the boot sequence when each service has been up once.
func (n *node) awaitServices(booted func() bool) error {
	for !booted() {
		if err := n.pause(n.ctx, time.Second); err != nil {
			return err
		}
	}
	n.mu.Lock()
	n.booted = true
	n.mu.Unlock()
	n.setSequence("")
	n.setStage(stageRunning)
	n.console.printf("boot sequence: done")
	return nil
}

// syncTime waits until a time server answers. It is the first step that needs a default route. The node then counts as
// synchronised until its next boot, whatever becomes of its servers.
func (n *node) syncTime() {
	client := netClient{n}
	for client.syncsTime() {
		err := client.firstSync()
		if err == nil {
			if n.spend(n.ctx, timeSyncTime) != nil {
				return
			}
			break
		}
		n.console.printf("time query error: %v", err)
		if n.spend(n.ctx, metadataRetry) != nil {
			return
		}
	}
	n.mu.Lock()
	n.timeSynced = true
	n.mu.Unlock()
	n.publishTime()
	n.refreshStatus()
}

// awaitTime waits for time sync; it returns false when the context ends first.
func (n *node) awaitTime(ctx context.Context) bool {
	for {
		n.mu.Lock()
		ok := n.timeSynced
		n.mu.Unlock()
		if ok {
			return true
		}
		if n.pause(ctx, time.Second) != nil {
			return false
		}
	}
}

// version is the Talos version that the machine booted, such as v1.13.5.
func (n *node) version() string {
	if n.quirks.OldVersion != "" {
		return n.quirks.OldVersion
	}
	return n.disks.system().running.Version
}
