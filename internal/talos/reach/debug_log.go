package reach

import (
	"context"
	"strings"

	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"

	"bastide/internal/outcome/trace"
)

// callLogger logs the calls to one node, for --debug. It logs only the code of an error: Talos quotes
// configurations in the text.
type callLogger struct{ target string }

type callKey struct{}

type call struct {
	method   string
	resource chan string // the type that the call reads, if it does
}

func (callLogger) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	if !trace.On(ctx) {
		return ctx
	}
	return context.WithValue(ctx, callKey{}, call{strings.TrimPrefix(info.FullMethodName, "/"), make(chan string, 1)})
}

func (c callLogger) HandleRPC(ctx context.Context, event stats.RPCStats) {
	this, on := ctx.Value(callKey{}).(call)
	if !on {
		return
	}
	switch e := event.(type) {
	case *stats.OutPayload:
		if request, typed := e.Payload.(interface{ GetType() string }); typed {
			select {
			case this.resource <- request.GetType():
			default:
			}
		}
	case *stats.End:
		name := c.target + " " + this.method
		select {
		case resource := <-this.resource:
			name += " " + resource
		default:
		}
		trace.Call(ctx, e.BeginTime, "talos", name, status.Code(e.Error).String())
	}
}

func (callLogger) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

func (callLogger) HandleConn(context.Context, stats.ConnStats) {}
