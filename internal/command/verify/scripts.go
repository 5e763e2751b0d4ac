package verify

// The scripts run in BusyBox's shell, with only those options that all its builds have. They get their input as
// arguments, and print lines of a key and its value. The kubelet would shorten two dollar signs to one.

// resultFile is where a pod writes its termination message. Sandboxes treat /dev differently.
const resultFile = "/termination-log"

// withDigest wraps a script so that its output begins and ends with the digest of the pod's nonce. Only a pod that has
// run the script can know that digest.
func withDigest(script string) string {
	return `exec >` + resultFile + `
seal=$(printf %s "$NONCE" | sha256sum)
echo "begin $seal"
for program in awk httpd nc nslookup sleep timeout true uname wget; do
	command -v "$program" >/dev/null || echo "lacks $program"
done
` + script + `
echo "end $seal"
`
}

const kernelScript = `echo "kernel $(uname -r)"`

// serveScript serves the word $1 at port $2.
const serveScript = `echo "$1" >/scratch/index.html && exec httpd -f -p "$2" -h /scratch`

// lookupScript prints the position of each name with its addresses. A name without a final dot is a Service's.
const lookupScript = `server=$(awk '$1 == "nameserver" {print $2; exit}' /etc/resolv.conf)
services=$(awk '$1 == "search" {for (i = 2; i <= NF; i++) if ($i ~ /^svc\./) {print $i; exit}}' /etc/resolv.conf)
lookup() {
	for try in 1 2 3; do
		got=$(timeout 10 nslookup -type=a "$2" "$server" | awk '/^Name:/ {named = 1} named && /^Address/ {printf " %s", $2}')
		[ -n "$got" ] && break
		sleep "$PAUSE"
	done
	echo "$1$got"
}
n=0
for name; do
	case $name in *.) ;; *) name=$name.$services. ;; esac
	lookup "$n" "$name" &
	n=$((n + 1))
done
wait`

// fetchScript prints the page at $1. A new Service needs some seconds to reach all nodes.
const fetchScript = `for try in 1 2 3 4 5 6 7 8 9 10; do
	page=$(timeout 5 wget -q -Y off -O - "http://$1/" 2>&1) && break
	sleep "$PAUSE"
done
echo "page $page"`

// volumeScript writes $1 to the volume and reads it.
const volumeScript = `{ echo "$1" >/volume/word && sync /volume/word; } 2>/scratch/error
echo "word $(cat /volume/word)"
echo "error $(cat /scratch/error)"`

// reachScript says of each ADDRESS:PORT whether it accepts a connection, and sends nothing on it. $1 has to be open:
// it is tried before and after the others, because everything looks closed to a pod without a network.
const reachScript = `reach() {
	address=$1
	shift
	for try; do
		nc -w 3 "${address%:*}" "${address##*:}" -e true && echo open && return
		sleep "$PAUSE"
	done
	echo closed
}
echo "before $(reach "$1" 1 2 3 4 5 6 7 8 9 10)"
own=$1
shift
for address; do
	echo "$address $(reach "$address" 1 2)" &
done
wait
echo "after $(reach "$own" 1 2 3)"`
