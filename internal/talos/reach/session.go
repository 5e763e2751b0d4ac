package reach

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
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// Session is a connection to one node's API. Requests carry no target: each node answers for
// itself.
type Session struct {
	Conn    *grpc.ClientConn
	Machine machine.MachineServiceClient // the node's requests
	COSI    state.State                  // the node's resources
	Limits  Limits                       // as they were when the session opened
	Clean   func(error) error            // removes secrets from an error
	first   *tls.Conn                    // what Visit opened, if it did
	Reader  bool                         // Talos shows it neither configurations nor files

	renderer *config.Renderer // knows the fields with secrets
}

// Visit finds out what a node is and, if it is ours, opens a session on the same connection: most
// of the cost is the handshake. Otherwise the session is nil.
func (c *Client) Visit(ctx context.Context, n estate.Node) (Contact, *Session, error) {
	seen, s, err := c.Greet(ctx, n)
	if seen.State == Maintenance && s != nil {
		s.Close()
		s = nil
	}
	return seen, s, err
}

// Greet is Visit, with a session to a node in maintenance too. Such a node cannot prove who it
// is, and its key changes. So the session ends with the connection on which the node was
// recognised.
func (c *Client) Greet(ctx context.Context, n estate.Node) (Contact, *Session, error) {
	if s, err := c.detour(n); s != nil || err != nil {
		return Contact{State: Ours, Fingerprint: c.User().Fingerprint()}, s, err
	}
	at := c.At()
	address := at.Nodes[n.Name]
	began := time.Now()
	seen, conn := c.shakeAny(ctx, address, at.VLANs[n.Name].Public)
	trace.Call(ctx, began, "talos", netip.AddrPortFrom(address, APIPort).String()+" handshake with "+n.Name,
		string(seen.State)+" "+seen.Why)
	switch seen.State {
	case Maintenance:
		s, err := c.connect(address, &tls.Config{}, conn, onlyThis)
		return seen, s, err
	case Ours:
		s, err := c.Admit(address, conn)
		return seen, s, err
	}
	return seen, nil, nil
}

// Open opens a session with a configured node. It connects at the first request.
func (c *Client) Open(n estate.Node) (*Session, error) {
	if s, err := c.detour(n); s != nil || err != nil {
		return s, err
	}
	return c.Admit(c.At().Nodes[n.Name], nil)
}

// Admit opens a session as the admin, on an open connection if there is one.
func (c *Client) Admit(address netip.Addr, first *tls.Conn, more ...grpc.DialOption) (*Session, error) {
	cert, pool, err := c.credentials()
	if err != nil {
		Drop(first)
		return nil, err
	}
	config := &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{cert}, ServerName: address.String(),
		NextProtos: []string{"h2"}, CurvePreferences: keyExchanges()}
	return c.connect(address, config, first, c.Dial, more...)
}

// onlyThis is the dialer of a session that is limited to one connection.
func onlyThis(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("the connection to the node has ended")
}

// window is how many bytes a node may send ahead. It is the largest size that gRPC would choose by itself. With a fixed
// size, gRPC does not follow each answer with a ping that measures the connection.
const window = 16 << 20

// connect opens a session. It uses the connection first, if there is one, and dials when it needs
// another.
func (c *Client) connect(
	address netip.Addr, config *tls.Config, first *tls.Conn, dial Dialer, more ...grpc.DialOption,
) (*Session, error) {
	target := netip.AddrPortFrom(address, APIPort).String()
	conn, err := grpc.NewClient("passthrough:///"+target, append(more,
		grpc.WithTransportCredentials(shaken{credentials.NewTLS(config)}),
		grpc.WithContextDialer(dialAfter(first, dial)),
		grpc.WithNoProxy(),
		grpc.WithStaticStreamWindowSize(window), grpc.WithStaticConnWindowSize(window),
		grpc.WithStatsHandler(callLogger{target}),
		grpc.WithChainUnaryInterceptor(chosenFailures{target}.unary),
		grpc.WithChainStreamInterceptor(chosenFailures{target}.stream),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(constants.GRPCMaxMessageSize),
			grpc.MaxCallSendMsgSize(constants.GRPCMaxMessageSize)),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: c.Limits.Contact,
			Backoff: backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2,
				MaxDelay: 3 * time.Second}}),
	)...)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", target, err)
	}
	return &Session{
		Conn: conn, Machine: machine.NewMachineServiceClient(conn),
		COSI: state.WrapCore(cosiclient.NewAdapter(cosiv1alpha1.NewStateClient(conn))), Limits: c.Limits, Clean: c.Clean,
		first:  first,
		Reader: c.Reader != nil,

		renderer: c.Renderer,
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

func (t shaken) ClientHandshake(
	ctx context.Context, authority string, raw net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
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

// Close ends the connection.
func (s *Session) Close() {
	_ = s.Conn.Close()
	Drop(s.first) // in case no request was made
}

// Read makes a request that changes nothing, with its own deadline.
func Read[T any](ctx context.Context, s *Session, request func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Limits.Call)
	defer cancel()
	out, err := request(ctx)
	return out, s.Clean(err)
}

// Ask makes a request without arguments.
func Ask[T any](
	ctx context.Context, s *Session, request func(context.Context, *emptypb.Empty, ...grpc.CallOption) (T, error),
) (T, error) {
	return Read(ctx, s, func(ctx context.Context) (T, error) { return request(ctx, &emptypb.Empty{}) })
}

// ResourceOf reads one of Talos's resources.
func ResourceOf[T generic.ResourceWithRD](ctx context.Context, s *Session, id string) (T, error) {
	return Read(ctx, s, func(ctx context.Context) (T, error) { return safe.StateGetByID[T](ctx, s.COSI, id) })
}

// ResourcesOf reads all of Talos's resources of one type.
func ResourcesOf[T generic.ResourceWithRD](ctx context.Context, s *Session) (safe.List[T], error) {
	return Read(ctx, s, func(ctx context.Context) (safe.List[T], error) { return safe.StateListAll[T](ctx, s.COSI) })
}

// Parts is an answer that a node sends in pieces.
type Parts interface{ Recv() (*common.Data, error) }

// TextOf reads what a node sends in parts.
func TextOf(ctx context.Context, s *Session, request func(context.Context) (Parts, error)) (string, error) {
	return Read(ctx, s, func(ctx context.Context) (string, error) {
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

// bundleSecrets lists the secrets of the bundle once, because each node answers that some resource is missing.
func (c *Client) bundleSecrets() []vault.Secret {
	c.listSecrets.Do(func() { c.secrets = c.Bundle.Secrets() })
	return c.secrets
}

// Clean removes secrets from a node's error: Talos quotes both configurations in some of them.
func (c *Client) Clean(err error) error {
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
	text = c.Renderer.Discreet(mask.Decoding(text))
	for _, secret := range c.bundleSecrets() {
		text = strings.ReplaceAll(text, secret.Reveal(), vault.Mask)
	}
	return &cleanError{text: text, err: err}
}

// Code is the gRPC code of an error.
func Code(err error) codes.Code {
	var s interface{ GRPCStatus() *status.Status }
	if errors.As(err, &s) {
		return s.GRPCStatus().Code()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return codes.DeadlineExceeded
	}
	return codes.Unknown
}

// Ambiguous says that a failed request may have taken effect: the connection broke, or no answer
// came.
func Ambiguous(err error) bool {
	switch Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal, codes.Aborted:
		return true
	}
	return false
}

// CleanText removes secrets from a text of the node.
func (s *Session) CleanText(text string) string {
	if text == "" {
		return ""
	}
	return s.Clean(errors.New(text)).Error()
}

// Secrets returns the hidden values in the node's configurations, as far as it shows them.
func (s *Session) Secrets(ctx context.Context, node string) mask.Secrets {
	have, err := s.Configurations(ctx)
	if err != nil { // a node in maintenance has none
		return mask.Secrets{}
	}
	return s.renderer.SecretsOn(node, have.Active, have.Persisted, have.Unknown.Text, have.UnknownPersisted.Text)
}

// CleanLog is like CleanText, and also removes the older value that the node may have of a secret in a patch.
func (s *Session) CleanLog(ctx context.Context, node, text string) string {
	if text != "" && s.renderer.RefersToSecrets() {
		text = s.Secrets(ctx, node).From(text)
	}
	return s.CleanText(text)
}
