package metal

const pebble = "pebble"

// EdgePrograms serve HTTPS on real nodes. A cluster without an edge does not need them.
var EdgePrograms = []string{"traefik", "busybox", pebble,
	"cert-manager-controller", "cert-manager-webhook", "cert-manager-cainjector", "cert-manager-acmesolver"}

// ACMERoot is the file, in the region's folder, with the authority of the certificates that its Let's Encrypt issues.
const ACMERoot = "acme-root.pem"
