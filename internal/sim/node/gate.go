package node

import (
	"context"
	"fmt"
	"strings"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/resource/meta"
	"github.com/cosi-project/runtime/pkg/safe"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/siderolabs/talos/pkg/machinery/role"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

var errNotAuthorized = status.Error(codes.PermissionDenied, "not authorized")

// gate handles every call of the API first: it identifies the caller, forwards calls for
// other nodes, applies faults, and checks the role.
type gate struct {
	node        *node
	maintenance bool
}

type rolesKey struct{}

// rolesOf returns the roles of the caller.
func rolesOf(ctx context.Context) role.Set {
	set, _ := ctx.Value(rolesKey{}).(role.Set)
	return set
}

// roles of a caller are the organizations of its certificate. Only another
// node's API, whose certificate says so, may speak for another caller.
func (g *gate) roles(ctx context.Context) role.Set {
	if g.maintenance {
		return role.MakeSet(role.Reader)
	}
	p, ok := peer.FromContext(ctx)
	if !ok {
		return role.MakeSet()
	}
	info, ok := p.AuthInfo.(credentials.TLSInfo)
	if !ok || len(info.State.PeerCertificates) == 0 {
		return role.MakeSet()
	}
	set, _ := role.Parse(info.State.PeerCertificates[0].Subject.Organization)
	if set.Includes(role.Impersonator) {
		if md, ok := metadata.FromIncomingContext(ctx); ok && len(md[roleKey]) > 0 {
			set, _ = role.Parse(md[roleKey])
		}
	}
	return set
}

func (g *gate) unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	ctx = context.WithValue(ctx, rolesKey{}, g.roles(ctx))
	to, err := g.route(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	switch {
	case to.many != nil:
		return g.node.fanOut(ctx, info.FullMethod, req, to.many)
	case to.one != "":
		return g.node.passOn(ctx, info.FullMethod, req, to.one)
	}
	if err := g.authorize(ctx, info.FullMethod); err != nil {
		return nil, err
	}
	f := g.faults(info.FullMethod, changes(info.FullMethod, req))
	if err := g.suffer(ctx, f); err != nil {
		return nil, g.answered(f, err)
	}
	reply, err := handler(ctx, req)
	if err := g.answered(f, err); err != nil {
		return nil, err
	}
	return reply, nil
}

func (g *gate) stream(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	ctx := context.WithValue(ss.Context(), rolesKey{}, g.roles(ss.Context()))
	ss = &streamWith{ss, ctx}
	to, err := g.route(ctx, info.FullMethod)
	if err != nil {
		return err
	}
	switch {
	case to.many != nil:
		return g.node.fanOutStream(ss, info, to.many)
	case to.one != "":
		return g.node.passOnStream(ss, info, to.one, false)
	}
	if srv == nil { // no service has this method
		return handler(srv, ss)
	}
	if err := g.authorize(ctx, info.FullMethod); err != nil {
		return err
	}
	f := g.faults(info.FullMethod, changes(info.FullMethod, nil))
	if err := g.suffer(ctx, f); err != nil {
		return g.answered(f, err)
	}
	return g.answered(f, handler(srv, ss))
}

// unknown answers unknown methods.
func (g *gate) unknown(_ any, ss grpc.ServerStream) error {
	full, _ := grpc.MethodFromServerStream(ss)
	service, method, _ := strings.Cut(strings.TrimPrefix(full, "/"), "/")
	return status.Errorf(codes.Unimplemented, "unknown method %s for service %s", method, service)
}

// authorize applies Talos's table of roles. Methods without an entry need an
// administrator.
func (g *gate) authorize(ctx context.Context, method string) error {
	allowed, ok := rules[method]
	if !ok {
		allowed = role.MakeSet(role.Admin)
	}
	if rolesOf(ctx).IncludesAny(allowed) {
		return nil
	}
	return errNotAuthorized
}

var errDropped = status.Error(codes.Unavailable, "error reading from server: EOF")

// faults returns the fault of a call that this node is about to serve.
func (g *gate) faults(method string, changes bool) RPCFault {
	if g.node.farm.opt.Faults == nil {
		return RPCFault{Served: func(error) bool { return false }}
	}
	return g.node.farm.opt.Faults.RPC(g.node.hw.Name, method[strings.LastIndexByte(method, '/')+1:], changes)
}

// suffer applies a fault before the call is served, and may prevent that.
func (g *gate) suffer(ctx context.Context, f RPCFault) error {
	if f.Killed || g.node.ctx.Err() != nil { // its caller or its power was lost before it took effect
		return errDropped
	}
	if f.Delay > 0 {
		if err := g.node.spend(ctx, f.Delay); err != nil {
			return status.FromContextError(err).Err()
		}
	}
	if f.Code != codes.OK {
		return status.Error(f.Code, f.Message)
	}
	return nil
}

// answered is the caller's view of a call that ended with err.
func (g *gate) answered(f RPCFault, err error) error {
	if silent := f.Served(err); silent || f.DropReply || g.node.ctx.Err() != nil {
		return errDropped
	}
	return err
}

type streamWith struct {
	grpc.ServerStream
	ctx context.Context
}

func (s *streamWith) Context() context.Context { return s.ctx }

// accessPolicy limits the resource API: known types in known namespaces, and secrets only
// for an administrator.
func (n *node) accessPolicy(ctx context.Context, access state.Access) error {
	if !access.Verb.Readonly() {
		return status.Error(codes.PermissionDenied, "write access is not allowed")
	}
	rd, err := safe.StateGet[*meta.ResourceDefinition](ctx, n.resources, resource.NewMetadata(
		meta.NamespaceName, meta.ResourceDefinitionType, strings.ToLower(access.ResourceType), resource.VersionUndefined))
	if state.IsNotFoundError(err) {
		return status.Error(codes.PermissionDenied, fmt.Sprintf("resource type %q is not supported", access.ResourceType))
	}
	if err != nil {
		return err
	}
	isSensitive := rd.TypedSpec().Sensitivity == meta.Sensitive || becameSensitive(n.version(), access.ResourceType)
	if isSensitive && !rolesOf(ctx).Includes(role.Admin) {
		return errNotAuthorized
	}
	_, err = safe.StateGet[*meta.Namespace](ctx, n.resources, resource.NewMetadata(
		meta.NamespaceName, meta.NamespaceType, access.ResourceNamespace, resource.VersionUndefined))
	if state.IsNotFoundError(err) {
		return status.Error(codes.PermissionDenied, fmt.Sprintf("namespace %q is not supported", access.ResourceNamespace))
	}
	return err
}
