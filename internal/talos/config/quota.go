package config

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"
)

const (
	// QuotaFlag limits the size of etcd's database.
	QuotaFlag = "quota-backend-bytes"
	// DefaultQuota is etcd's own limit, in bytes.
	DefaultQuota = 2 << 30
)

// ParseQuota reads a value of the flag as etcd does: 0 is the default, and less is no limit.
func ParseQuota(value string) int64 {
	switch quota, _ := strconv.ParseInt(value, 0, 64); {
	case quota < 0:
		return math.MaxInt64
	case quota > 0:
		return quota
	}
	return DefaultQuota
}

func quotaOf(p config.Provider) int64 {
	values := p.Cluster().Etcd().ExtraArgs()[QuotaFlag]
	if len(values) == 0 {
		return DefaultQuota
	}
	return ParseQuota(values[len(values)-1])
}

// Quota is the one that the file and its patches give to etcd on a control plane node.
func (c Rendered) Quota() int64 { return quotaOf(c.provider) }

// QuotaIn is the quota in the configuration of a control plane node.
func QuotaIn(text []byte) (int64, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return 0, fmt.Errorf("read machine configuration: %w", err)
	}
	return quotaOf(p), nil
}

// WithQuota is the configuration that a control plane node has, with the quota of this one and no other change.
func (c Rendered) WithQuota(have []byte) ([]byte, error) {
	read, err := configloader.NewFromBytes(have)
	if err != nil {
		return nil, fmt.Errorf("read machine configuration: %w", err)
	}
	p := read.Clone()
	main := p.RawV1Alpha1()
	if main == nil || main.ClusterConfig == nil || main.ClusterConfig.EtcdConfig == nil {
		return nil, errors.New("its configuration has no settings of etcd")
	}
	etcd := main.ClusterConfig.EtcdConfig
	if etcd.EtcdExtraArgs == nil {
		etcd.EtcdExtraArgs = meta.Args{}
	}
	delete(etcd.EtcdExtraArgs, QuotaFlag)
	if value, set := c.provider.RawV1Alpha1().ClusterConfig.EtcdConfig.EtcdExtraArgs[QuotaFlag]; set {
		etcd.EtcdExtraArgs[QuotaFlag] = value
	}
	return draft{Provider: p}.text()
}
