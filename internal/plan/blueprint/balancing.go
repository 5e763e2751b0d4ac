package blueprint

import (
	"fmt"
	"time"
)

// Timing of the API's load balancer. It stops using a dead control plane node after about ten
// seconds. Sessions may be idle for an hour, because watches and log streams are often silent.
const (
	CheckDelay   = 5 * time.Second
	CheckTimeout = 3 * time.Second
	CheckRetries = 2
	DialTimeout  = 5 * time.Second
	IdleTimeout  = time.Hour
)

// If a server refuses a connection or does not answer in time, the load balancer tries the next one
// at once. Without a redispatch it would first use up all retries on the same server.
const (
	Retries    = 3 // also the default of the official OpenTofu provider
	Redispatch = 1 // after each failed attempt
)

// Settings of the load balancer, in the words of Scaleway's API.
const (
	OldestTLS     = "ssl_compatibility_level_intermediate"
	Protocol      = "tcp"
	Algorithm     = "roundrobin"
	Stickiness    = "none"
	ProxyProtocol = "proxy_protocol_none"
	OnMarkedDown  = "shutdown_sessions"
)

// ForwardingText describes how connections are forwarded.
func ForwardingText(protocol, algorithm, sticky, proxy, onMarkedDown string) string {
	return fmt.Sprintf("%s, %s, sticky sessions %s, %s, when a server is down %s", protocol, algorithm, sticky, proxy, onMarkedDown)
}

// RetryText describes what happens after a failed connection.
func RetryText(retries, redispatch int) string {
	if redispatch == 0 {
		return fmt.Sprintf("%d, with the same server", retries)
	}
	return fmt.Sprintf("%d, with another server", retries)
}

// TimeoutsText describes the timeouts of a backend.
func TimeoutsText(server, connect, tunnel time.Duration) string {
	return fmt.Sprintf("server %s, connect %s, tunnel %s", server, connect, tunnel)
}

// CheckText describes a health check.
func CheckText(kind string, port int, delay, timeout time.Duration, retries int) string {
	return fmt.Sprintf("%s on %d every %s, at most %s, %d retries", kind, port, delay, timeout, retries)
}
