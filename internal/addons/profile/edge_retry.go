package profile

import (
	"slices"
	"strings"
)

// A dead node's pods stay endpoints for almost a minute. With edge.traefik.retry, the proxy gives up on them quickly,
// and tries again. Each attempt can choose a dead pod again, so it takes many.
//
// The middleware repeats only a request of which it has sent nothing, so none arrives twice. Its options status and
// retryNonIdempotentMethod would end that.
const (
	retryMiddleware = "bastide-retry"
	retryDefinition = "{retry: {attempts: 12}}"
	middlewaresArg  = "--entrypoints.https.http.middlewares"
)

// retryTimeouts are the time-outs that go with the middleware. A request on an open connection to a dead pod is lost,
// so idle connections close early. Not reusing them at all could exhaust the ports.
var retryTimeouts = []string{
	"--serverstransport.forwardingtimeouts.dialtimeout=500ms",
	"--serverstransport.forwardingtimeouts.idleconntimeout=2s",
}

// withRetry adds the middleware to the HTTPS entry point. It comes after the user's, so that those run only once.
func withRetry(args []string) []string {
	var middlewares []string
	args = slices.DeleteFunc(args, func(arg string) bool {
		_, list, _ := strings.Cut(arg, "=")
		if argName(arg) == middlewaresArg && list != "" {
			middlewares = append(middlewares, list)
		}
		return argName(arg) == middlewaresArg
	})

	return append(args, middlewaresArg+"="+strings.Join(append(middlewares, retryMiddleware+"@file"), ","))
}
