package daemon

import (
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"bastide/internal/outcome"
)

// Metrics answers Prometheus with the metrics of the last round.
type Metrics struct {
	last   atomic.Pointer[prometheus.Gatherers]
	server *http.Server // nil if nothing listens
}

// ServeMetrics listens on an address, and tells the user where. If the address is empty, nothing listens.
func ServeMetrics(address string, notice func(string)) (*Metrics, error) {
	m := &Metrics{}
	if address == "" {
		return m, nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, outcome.Refuse("cannot listen on "+address, err.Error(),
			"give a free address and port, such as 127.0.0.1:9750")
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(prometheus.GathererFunc(m.gather), promhttp.HandlerOpts{}))
	m.server = &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = m.server.Serve(listener) }()
	notice("metrics are at http://" + listener.Addr().String() + "/metrics")
	return m, nil
}

// Set replaces the metrics that Prometheus gets.
func (m *Metrics) Set(all ...prometheus.Gatherer) { m.last.Store(new(prometheus.Gatherers(all))) }

// gather returns no metrics until the first round has ended.
func (m *Metrics) gather() ([]*dto.MetricFamily, error) {
	if last := m.last.Load(); last != nil {
		return last.Gather()
	}
	return nil, nil
}

// Close stops listening.
func (m *Metrics) Close() {
	if m.server != nil {
		_ = m.server.Close()
	}
}
