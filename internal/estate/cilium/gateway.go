package cilium

import "bastide/internal/estate"

// onEdgeNodes says whether Cilium's proxy listens on ports 80 and 443 of a public estate's edge.
func onEdgeNodes(e *estate.Estate) bool {
	return e.Public() && e.Edge.Serves() && e.Edge.Proxy == estate.ProxyCilium
}

// gatewaySettings returns the values with which Cilium serves Gateways. A public estate has no load balancer, so
// there Cilium's proxy listens on the edge's nodes themselves.
func gatewaySettings(e *estate.Estate) []estate.Setting {
	if !e.CiliumGateways() {
		return nil
	}
	out := []estate.Setting{estate.Set("gatewayAPI.enabled", true, "addons.gateway is on")}
	if !onEdgeNodes(e) {
		return out
	}
	const lowPorts = "the proxy could not listen on ports below 1024"
	return append(out,
		estate.Set("gatewayAPI.hostNetwork.enabled", true, "a public estate has no load balancer"),
		estate.Set("gatewayAPI.hostNetwork.nodes.matchLabels", map[string]any{estate.EdgeLabel: "true"},
			"only the nodes of the edge serve"),
		estate.Set("envoy.securityContext.capabilities.keepCapNetBindService", true, lowPorts),
		estate.Set("envoy.securityContext.capabilities.envoy", []any{"NET_ADMIN", "SYS_ADMIN", "NET_BIND_SERVICE"}, lowPorts))
}

// gatewayRules returns the rules that find values with which no request would reach a Gateway.
func gatewayRules(e *estate.Estate) []rule {
	const hostNetwork = "gatewayAPI.hostNetwork.enabled"
	unserved := func(c chart) bool {
		return c.on("gatewayAPI.enabled") && !e.Addons.CloudController.On() && !c.on(hostNetwork)
	}
	const hosts = "to serve ports 80 and 443 of the edge, write edge.hosts and edge.proxy: cilium"
	var out []rule
	if e.Edge.Serves() && e.Edge.Proxy == estate.ProxyCilium {
		out = append(out, rule{"gatewayAPI.enabled", func(c chart) bool {
			return !c.on("gatewayAPI.enabled")
		}, "nothing would serve edge.hosts", remove})
	}
	switch {
	case onEdgeNodes(e):
		for _, key := range []string{hostNetwork, "envoy.securityContext.capabilities.keepCapNetBindService"} {
			out = append(out, rule{key, func(c chart) bool {
				return !c.on(key)
			}, "nothing would listen on ports 80 and 443 of the edge", remove})
		}
		return out
	case e.Public() && e.Edge.Serves():
		return []rule{
			{hostNetwork, func(c chart) bool {
				return c.on(hostNetwork)
			}, "Traefik has ports 80 and 443 of the edge, and others are closed", ""},
			{"gatewayAPI.enabled", unserved,
				"Cilium's Gateways get no address in a public estate; edge.hosts works without addons.gateway", ""},
		}
	case e.Public():
		return []rule{
			{hostNetwork, func(c chart) bool {
				return c.on(hostNetwork)
			}, "its proxy needs more values for ports below 1024; " + hosts, ""},
			{"gatewayAPI.enabled", unserved, "a public estate has no load balancers; " + hosts, ""},
		}
	}
	return append(out,
		rule{"gatewayAPI.enabled", unserved,
			"a Gateway gets its address from a load balancer, and only addons.cloudController creates one", ""},
		rule{hostNetwork, func(c chart) bool { return c.on(hostNetwork) },
			"the nodes' firewall does not know the ports of your Gateways: open them with a patch", ""})
}
