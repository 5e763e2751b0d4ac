package reach

import "crypto/tls"

// keyExchanges are those that Go offers by default. If a client names none, Go also generates a P-384 key for each
// handshake, which costs a quarter of it. Talos and Kubernetes choose X25519MLKEM768 or X25519, and any other server can
// still ask for another key.
var keyExchanges = []tls.CurveID{
	tls.X25519MLKEM768, tls.SecP256r1MLKEM768, tls.SecP384r1MLKEM1024,
	tls.X25519, tls.CurveP256, tls.CurveP384, tls.CurveP521,
}
