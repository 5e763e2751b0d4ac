package talos

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	cosiv1alpha1 "github.com/cosi-project/runtime/api/v1alpha1"
	"github.com/cosi-project/runtime/pkg/controller/generic"
	"github.com/cosi-project/runtime/pkg/safe"
	"github.com/cosi-project/runtime/pkg/state"
	cosiclient "github.com/cosi-project/runtime/pkg/state/protobuf/client"
	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"bastide/internal/estate"
	"bastide/internal/outcome/mask"
	"bastide/internal/outcome/trace"
	"bastide/internal/vault"
)

// session is a connection to one node's API. Requests carry no target: each node answers for
// itself.
type session struct {
	conn    *grpc.ClientConn
	machine machine.MachineServiceClient
	cosi    state.State
	limits  Limits
	clean   func(error) error
	first   *tls.Conn // what visit opened, if it did
	reader  bool      // Talos shows it neither configurations nor files
}

// visit finds out what a node is and, if it is ours, opens a session on the same connection: most
// of the cost is the handshake. Otherwise the session is nil.
func (c *Cluster) visit(ctx context.Context, n estate.Node) (contact, *session, error) {
	seen, s, err := c.greet(ctx, n)
	if seen.state == Maintenance && s != nil {
		s.close()
		s = nil
	}
	return seen, s, err
}

// greet is visit, with a session to a node in maintenance too. Such a node cannot prove who it
// is, and its key changes. So the session ends with the connection on which the node was
// recognised.
func (c *Cluster) greet(ctx context.Context, n estate.Node) (contact, *session, error) {
	if s, err := c.detour(n); s != nil || err != nil {
		return contact{state: Ours, fingerprint: c.user().Fingerprint()}, s, err
	}
	at := c.at()
	address := at.Nodes[n.Name]
	began := time.Now()
	seen, conn := c.shakeAny(ctx, address, at.VLANs[n.Name].Public)
	trace.Call(ctx, began, "talos", netip.AddrPortFrom(address, APIPort).String()+" handshake with "+n.Name,
		string(seen.state)+" "+seen.why)
	switch seen.state {
	case Maintenance:
		s, err := c.connect(address, &tls.Config{}, conn, onlyThis)
		return seen, s, err
	case Ours:
		s, err := c.admit(address, conn)
		return seen, s, err
	}
	return seen, nil, nil
}

func (c *Cluster) open(n estate.Node) (*session, error) {
	if s, err := c.detour(n); s != nil || err != nil {
		return s, err
	}
	return c.admit(c.at().Nodes[n.Name], nil)
}

// admit opens a session as the admin, on an open connection if there is one.
func (c *Cluster) admit(address netip.Addr, first *tls.Conn, more ...grpc.DialOption) (*session, error) {
	cert, pool, err := c.credentials()
	if err != nil {
		drop(first)
		return nil, err
	}
	config := &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{cert}, ServerName: address.String(), NextProtos: []string{"h2"}}
	return c.connect(address, config, first, c.dial, more...)
}

// onlyThis is the dialer of a session that is limited to one connection.
func onlyThis(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("the connection to the node has ended")
}

// connect opens a session. It uses the connection first, if there is one, and dials when it needs
// another.
func (c *Cluster) connect(address netip.Addr, config *tls.Config, first *tls.Conn, dial Dialer, more ...grpc.DialOption) (*session, error) {
	target := netip.AddrPortFrom(address, APIPort).String()
	conn, err := grpc.NewClient("passthrough:///"+target, append(more,
		grpc.WithTransportCredentials(shaken{credentials.NewTLS(config)}),
		grpc.WithContextDialer(dialAfter(first, dial)),
		grpc.WithNoProxy(),
		grpc.WithStatsHandler(callLogger{target}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(constants.GRPCMaxMessageSize), grpc.MaxCallSendMsgSize(constants.GRPCMaxMessageSize)),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: c.limits.Contact,
			Backoff: backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 3 * time.Second}}),
	)...)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", target, err)
	}
	return &session{
		conn: conn, machine: machine.NewMachineServiceClient(conn),
		cosi: state.WrapCore(cosiclient.NewAdapter(cosiv1alpha1.NewStateClient(conn))), limits: c.limits, clean: c.clean, first: first,
		reader: c.reader != nil,
	}, nil
}

// dialAfter returns an open connection the first time, and dials after that.
func dialAfter(first *tls.Conn, dial Dialer) func(context.Context, string) (net.Conn, error) {
	var used atomic.Bool
	return func(ctx context.Context, to string) (net.Conn, error) {
		if first != nil && !used.Swap(true) {
			return first, nil
		}
		return dial(ctx, "tcp", to)
	}
}

// shaken is TLS for connections whose handshake may be done.
type shaken struct {
	credentials.TransportCredentials
}

func (t shaken) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, ok := raw.(*tls.Conn)
	if !ok {
		return t.TransportCredentials.ClientHandshake(ctx, authority, raw)
	}
	return conn, credentials.TLSInfo{State: conn.ConnectionState(),
		CommonAuthInfo: credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity}}, nil
}

func (t shaken) Clone() credentials.TransportCredentials {
	return shaken{t.TransportCredentials.Clone()}
}

func (s *session) close() {
	_ = s.conn.Close()
	drop(s.first) // in case no request was made
}

// read makes a request that changes nothing, with its own deadline.
func read[T any](ctx context.Context, s *session, request func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, s.limits.Call)
	defer cancel()
	out, err := request(ctx)
	return out, s.clean(err)
}

// ask makes a request without arguments.
func ask[T any](ctx context.Context, s *session, request func(context.Context, *emptypb.Empty, ...grpc.CallOption) (T, error)) (T, error) {
	return read(ctx, s, func(ctx context.Context) (T, error) { return request(ctx, &emptypb.Empty{}) })
}

// resourceOf reads one of Talos's resources.
func resourceOf[T generic.ResourceWithRD](ctx context.Context, s *session, id string) (T, error) {
	return read(ctx, s, func(ctx context.Context) (T, error) { return safe.StateGetByID[T](ctx, s.cosi, id) })
}

func resourcesOf[T generic.ResourceWithRD](ctx context.Context, s *session) (safe.List[T], error) {
	return read(ctx, s, func(ctx context.Context) (safe.List[T], error) { return safe.StateListAll[T](ctx, s.cosi) })
}

type parts interface{ Recv() (*common.Data, error) }

// textOf reads what a node sends in parts.
func textOf(ctx context.Context, s *session, request func(context.Context) (parts, error)) (string, error) {
	return read(ctx, s, func(ctx context.Context) (string, error) {
		stream, err := request(ctx)
		if err != nil {
			return "", err
		}
		var out strings.Builder
		for {
			part, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				return out.String(), nil
			}
			if err != nil {
				return "", err
			}
			out.Write(part.GetBytes())
		}
	})
}

// cleanError is an error whose text is safe to show; its cause keeps the code.
type cleanError struct {
	text string
	err  error
}

func (e *cleanError) Error() string { return e.text }
func (e *cleanError) Unwrap() error { return e.err }

// clean removes secrets from a node's error: Talos quotes both configurations in some of them.
func (c *Cluster) clean(err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	if s, ok := status.FromError(err); ok {
		text = s.Message()
		if s.Code() == codes.DeadlineExceeded {
			text = "no answer in time"
		}
	}
	text, _, _ = strings.Cut(text, "\ndiff:")
	text = c.renderer.Discreet(mask.Decoding(text))
	for _, secret := range c.bundle.Secrets() {
		text = strings.ReplaceAll(text, secret.Reveal(), vault.Mask)
	}
	return &cleanError{text: text, err: err}
}

func code(err error) codes.Code {
	var s interface{ GRPCStatus() *status.Status }
	if errors.As(err, &s) {
		return s.GRPCStatus().Code()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return codes.DeadlineExceeded
	}
	return codes.Unknown
}

// ambiguous says that a failed request may have taken effect: the connection broke, or no answer
// came.
func ambiguous(err error) bool {
	switch code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal, codes.Aborted:
		return true
	}
	return false
}
