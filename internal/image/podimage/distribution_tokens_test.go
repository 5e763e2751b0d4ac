//go:build soak

package podimage

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
)

// The secret keys that the token service is shown. The simulated API accepts all of them.
const (
	pushKey    = "22222222-2222-4222-8222-222222222222"
	pullKey    = "33333333-3333-4333-8333-333333333333"
	deleteKey  = "44444444-4444-4444-8444-444444444444"
	idleKey    = "55555555-5555-4555-8555-555555555555"
	unknownKey = "66666666-6666-4666-8666-666666666666"
)

const (
	tokenIssuer   = "tokens"
	tokenAudience = "registry"
)

var (
	podRepository = staging.PodNamespace() + "/" + estate.PodImageName
	actionsOfKey  = map[string][]string{
		pushKey: {"pull", "push"}, pullKey: {"pull"}, deleteKey: {"pull", "push", "delete", "*"}, idleKey: {},
	}
)

// tokenService signs tokens for Distribution. One certificate serves for that, and for TLS of both servers.
type tokenService struct {
	t                *testing.T
	key              *ecdsa.PrivateKey
	certificate      []byte
	crtFile, keyFile string
	realm            string
}

func startTokenService(t *testing.T) *tokenService {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	check(t, err)

	template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true, IPAddresses: []net.IP{{127, 0, 0, 1}},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check(t, err)

	encoded := func(kind string, data []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data}) }
	s := &tokenService{t: t, key: key, certificate: certificate,
		crtFile: write(t, t.TempDir()+"/ca.crt", encoded("CERTIFICATE", certificate)),
		keyFile: write(t, t.TempDir()+"/key.pem", encoded("PRIVATE KEY", private))}

	server := httptest.NewUnstartedServer(s)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}}}
	server.StartTLS()
	t.Cleanup(server.Close)
	s.realm = server.URL + "/tokens"
	return s
}

// ServeHTTP checks the login, and grants those of the requested actions that the key has.
func (s *tokenService) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	user, secret, _ := req.BasicAuth()
	allowed, known := actionsOfKey[secret]
	if !known || user != "nologin" || req.URL.Query().Get("service") != tokenAudience {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}

	granted := []string{}
	for _, scope := range req.URL.Query()["scope"] {
		actions, ours := strings.CutPrefix(scope, "repository:"+podRepository+":")
		needed := ours && (secret == deleteKey || actions == "pull" || actions == "pull,push")
		if !needed {
			s.t.Errorf("a client asks for the scope %q, which it does not need", scope)
			continue
		}

		for action := range strings.SplitSeq(actions, ",") {
			if slices.Contains(allowed, action) {
				granted = append(granted, action)
			}
		}
	}

	token, err := s.sign(granted, time.Now().Add(time.Hour))
	if err != nil {
		s.t.Error(err)
	}
	_, _ = fmt.Fprintf(w, `{"token":%q,"expires_in":3600}`, token) // the client reports a lost answer
}

// sign makes a JWT for actions in the pod's repository.
func (s *tokenService) sign(actions []string, expires time.Time) (string, error) {
	list, err := json.Marshal(actions)
	if err != nil {
		return "", err
	}

	signer := base64.StdEncoding.EncodeToString(s.certificate)
	header := fmt.Appendf(nil, `{"typ":"JWT","alg":"ES256","x5c":[%q]}`, signer)
	claims := fmt.Appendf(nil, `{"iss":%q,"aud":%q,"exp":%d,"access":[{"type":"repository","name":%q,"actions":%s}]}`,
		tokenIssuer, tokenAudience, expires.Unix(), podRepository, list)
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode(header) + "." + encode(claims)

	sum := sha256.Sum256([]byte(signed))
	first, second, err := ecdsa.Sign(rand.Reader, s.key, sum[:])
	if err != nil {
		return "", err
	}
	signature := slices.Concat(first.FillBytes(make([]byte, 32)), second.FillBytes(make([]byte, 32)))
	return signed + "." + encode(signature), nil
}
