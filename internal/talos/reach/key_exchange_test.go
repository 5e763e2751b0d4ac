package reach

import (
	"crypto/tls"
	"io"
	"net"
	"slices"
	"testing"
)

// A new release of Go may add a key exchange, which the list then has to get too.
func TestTheKeyExchangesAreGosDefaults(t *testing.T) {
	for _, settings := range []string{"", "tlsmlkem=0"} {
		t.Setenv("GODEBUG", settings)

		got := offeredKeyExchanges(t, keyExchanges())
		want := offeredKeyExchanges(t, nil)
		if len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("with GODEBUG=%s, bastide offers %v, and Go by default %v", settings, got, want)
		}
	}
}

// offeredKeyExchanges returns what a server sees in the hello of a client with these preferences.
func offeredKeyExchanges(t *testing.T, preferences []tls.CurveID) (offered []tls.CurveID) {
	t.Helper()
	near, far := net.Pipe()
	defer func() { _ = far.Close() }()

	client := tls.Client(near, &tls.Config{ServerName: "node", CurvePreferences: preferences})
	go func() { _ = client.HandshakeContext(t.Context()) }()

	server := tls.Server(far, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		offered = slices.Clone(hello.SupportedCurves)
		return nil, io.EOF
	}})
	_ = server.HandshakeContext(t.Context()) // it ends after the hello
	return offered
}
