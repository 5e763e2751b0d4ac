package config

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/estate"
)

// InUse says whom a node's API server lets in, and where it reports.
type InUse struct {
	OIDC         *estate.OIDC // nil if it has no login that a file can describe
	AuditWebhook bool         // it has the receiver that was asked for
}

// SettingsInUse reads the machine configuration of a control plane node, in any form. The receiver may be nil.
func SettingsInUse(text []byte, receiver *estate.AuditWebhook) (uses InUse, _ error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return uses, fmt.Errorf("read machine configuration: %w", err)
	}
	main := p.RawV1Alpha1()
	api := p.K8sAPIServerConfig()
	if main == nil || main.MachineConfig == nil || api == nil {
		return uses, nil
	}

	flags := map[string]string{}
	for flag, values := range api.ExtraArgs() {
		if _, isOurs := oidcFlags(&estate.OIDC{})[flag]; isOurs {
			flags[flag] = strings.Join(values, ",")
		}
	}
	if doc := p.K8sAuthenticationConfig(); doc != nil {
		flags, _ = flagsOf(doc.Configuration())
	}
	login := &estate.OIDC{Issuer: flags["oidc-issuer-url"], ClientID: flags["oidc-client-id"],
		Username: flags["oidc-username-claim"], Groups: flags["oidc-groups-claim"], Prefix: flags["oidc-username-prefix"]}
	if maps.Equal(flags, oidcFlags(login)) {
		uses.OIDC = login
	}

	sendsThere := func(f *v1alpha1.MachineFile) bool {
		return f.FilePath == estate.AuditWebhookFile && strings.Contains(f.FileContent, strconv.Quote(receiver.URL))
	}
	uses.AuditWebhook = receiver != nil && slices.ContainsFunc(main.MachineConfig.MachineFiles, sendsThere)
	return uses, nil
}
