package reach

import (
	"crypto/tls"
	"os"
)

// keyExchanges returns those that Go offers by default. If a client names none, Go generates a P-384 key for each
// handshake, for servers without ML-KEM. That costs a quarter of the handshake. With the list, such a server gets the
// X25519 half of the hybrid key, or asks for another key.
func keyExchanges() []tls.CurveID {
	if os.Getenv("GODEBUG") != "" { // a list would override settings such as tlsmlkem=0
		return nil
	}
	return []tls.CurveID{
		tls.X25519MLKEM768, tls.SecP256r1MLKEM768, tls.SecP384r1MLKEM1024,
		tls.X25519, tls.CurveP256, tls.CurveP384, tls.CurveP521,
	}
}
