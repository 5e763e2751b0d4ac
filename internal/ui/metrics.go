package ui

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics describes a status for Prometheus.
func Metrics(s Status, at time.Time) prometheus.Gatherer {
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(measured{s, at})
	return r
}

// measured is a status that was read at a certain time.
type measured struct {
	Status
	at time.Time
}

// Describe describes nothing in advance: there are as many nodes as the status has.
func (measured) Describe(chan<- *prometheus.Desc) {}

func (m measured) Collect(out chan<- prometheus.Metric) {
	gauge := func(name, help string, value float64, labels ...string) {
		var names, values []string
		for i := 0; i < len(labels); i += 2 {
			names, values = append(names, labels[i]), append(values, labels[i+1])
		}
		d := prometheus.NewDesc("bastide_"+name, help, names, prometheus.Labels{"estate": m.Estate})
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, values...)
	}
	gauge("status_time_seconds", "When the status could last be read, or 0. An old one says nothing of the present.",
		max(seconds(m.at), 0))
	gauge("healthy", "Whether bastide status found no problem.", one(m.Healthy))
	gauge("problems", "How many problems bastide status lists, with their consequences.", float64(len(m.Problems)))
	for _, n := range m.Nodes {
		gauge("node_healthy", "Whether a node runs and is Ready.", one(n.OK), "node", n.Name, "role", n.Role)
	}
	if m.Etcd != nil {
		for _, e := range m.Etcd.Members {
			gauge("etcd_member_healthy", "Whether a member of etcd works.", one(e.Healthy), "member", e.Name, "role", e.Role)
			gauge("etcd_database_bytes", "Size of a member's database.", float64(e.Size), "member", e.Name)
		}
		gauge("etcd_alarms", "How many alarms etcd has raised.", float64(len(m.Etcd.Alarms)))
	}
	if b := m.Backup; b != nil {
		if b.Newest != nil {
			gauge("etcd_snapshot_time_seconds", "When the newest snapshot of etcd was taken.", seconds(*b.Newest))
		}
		if b.Good != nil {
			gauge("etcd_checked_snapshot_time_seconds", "When the newest snapshot that was checked was taken.", seconds(*b.Good))
		}
	}
	if pod := m.Maintain; pod != nil && pod.LastRound != nil {
		gauge("in_cluster_round_time_seconds", "When maintain in the cluster last ended a round.", seconds(*pod.LastRound))
	}
	for _, e := range m.Expiries {
		gauge("expiry_time_seconds", "When a credential expires.", seconds(e.At), "credential", e.What)
	}
}

func seconds(at time.Time) float64 { return float64(at.UnixMilli()) / 1000 }

func one(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// RoundMetrics describes the rounds of maintain. success is zero if none has succeeded.
func RoundMetrics(estate string, last, success time.Time, problems int) prometheus.Gatherer {
	r := prometheus.NewPedanticRegistry()
	gauge := func(name, help string, value float64) {
		g := prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "bastide_" + name, Help: help, ConstLabels: prometheus.Labels{"estate": estate},
		})
		g.Set(value)
		r.MustRegister(g)
	}
	gauge("maintain_round_time_seconds", "When the last round of bastide maintain ended.", seconds(last))
	gauge("maintain_success_time_seconds", "When a round last read the estate and no task failed, or 0.",
		max(seconds(success), 0))
	gauge("maintain_problems", "How many problems the last round left.", float64(problems))
	return r
}
