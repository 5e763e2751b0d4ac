//go:build linux && soak

package e2e

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/metal"
)

// The load of BenchmarkDeadNode. Each visitor opens a new connection every second, and never retries.
const (
	crowdSize       = 15
	visitorPatience = 10 * time.Second
)

// crowd is the visitors of one host.
type crowd struct {
	*real
	host   string
	ttl    time.Duration
	roots  *x509.CertPool
	prefix string // of the paths, which end with the number of the request

	cancel  context.CancelFunc
	running sync.WaitGroup

	mu   sync.Mutex
	seen []timedAttempt
}

func (r *real) startCrowd(e *estate.Estate) *crowd {
	root, err := os.ReadFile(filepath.Join(r.Stage.Region, metal.ACMERoot))
	succeeds(r.t, err)

	ctx, cancel := context.WithCancel(r.t.Context())
	c := &crowd{real: r, host: e.Edge.Hosts[0].Name, ttl: time.Duration(e.EdgeTTL()) * time.Second,
		roots: x509.NewCertPool(), prefix: fmt.Sprintf("/ping/%d/", time.Now().Unix()), cancel: cancel}
	c.roots.AppendCertsFromPEM(root)

	for i := range crowdSize {
		c.running.Go(func() { c.visitor(ctx, i) })
	}
	return c
}

// stop waits for the requests that have begun, and returns all of them.
func (c *crowd) stop() timedAttempts {
	c.cancel()
	c.running.Wait()
	return c.seen
}

// visitor keeps each answer of DNS for its TTL, and takes its addresses in turn. It keeps the first answer for a
// shorter time, so that the visitors ask at different moments. A quarter of its requests are POSTs.
func (c *crowd) visitor(ctx context.Context, number int) {
	<-time.After(time.Second * time.Duration(number) / crowdSize)
	ticks := time.Tick(time.Second)
	keep := c.ttl * time.Duration(number+1) / crowdSize

	var addresses []string
	var expires time.Time
	for n := 0; ctx.Err() == nil; n++ {
		if time.Now().After(expires) {
			var err error
			if addresses, err = c.lookUp(c.host); err != nil {
				c.t.Error(err)
				return
			}
			expires = time.Now().Add(keep)
			keep = c.ttl
		}

		address := addresses[(n+number)%len(addresses)]
		c.running.Go(func() { c.request(address, n*crowdSize+number) })
		<-ticks
	}
}

func (c *crowd) request(address string, number int) {
	client := http.Client{Timeout: visitorPatience, Transport: &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{RootCAs: c.roots, MinVersion: tls.VersionTLS12},
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, visitorPatience)
			defer cancel()
			return metal.Dial(ctx, c.Access.Network, fabric.Stranger, netip.AddrPortFrom(netip.MustParseAddr(address), 443))
		},
	}}

	method, body := http.MethodGet, ""
	if number%4 == 0 {
		method, body = http.MethodPost, "an order"
	}

	began := time.Now()
	err := c.send(&client, method, "https://"+c.host+c.prefix+strconv.Itoa(number), body)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen = append(c.seen, timedAttempt{began, time.Since(began), err != nil})
}

func (c *crowd) send(client *http.Client, method, url, body string) error {
	req, err := http.NewRequestWithContext(c.t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		return err
	}

	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()

	page, err := io.ReadAll(resp.Body)
	if err == nil && string(page) != "OK" {
		return fmt.Errorf("status %d: %s", resp.StatusCode, page)
	}
	return err
}

// nameAskers send two DNS queries a second from each worker, without a retry. They log when each began.
const nameAskers = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: names}
spec:
  selector: {matchLabels: {app: names}}
  template:
    metadata: {labels: {app: names}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: asker
          image: docker.io/library/busybox:1.37.0
          command:
            - sh
            - -c
            - |
              ask() {
                began=$(date +%s)
                nslookup -type=a -timeout=2 -retry=1 kubernetes.default.svc.cluster.local >/dev/null 2>&1
                echo "$began $?"
              }
              while true; do ask & sleep 0.1; done
`

// queries returns the DNS queries of the workers that have survived.
func (r *real) queries(dead string) (all timedAttempts) {
	pods := r.field("pods", "{.items[*].metadata.name}", "--selector=app=names", "--field-selector=spec.nodeName!="+dead)
	for pod := range strings.FieldsSeq(pods) {
		for line := range strings.Lines(r.kubectl("logs", pod)) {
			var began int64
			var code int
			if _, err := fmt.Sscan(line, &began, &code); err == nil {
				all = append(all, timedAttempt{began: time.Unix(began, 0), failed: code != 0})
			}
		}
	}

	if len(all) == 0 {
		r.t.Fatal("no pod has asked for a name")
	}
	return all
}

// timedAttempt is a request or a query.
type timedAttempt struct {
	began  time.Time
	took   time.Duration
	failed bool
}

type timedAttempts []timedAttempt

// attempt is a timedAttempt whose time counts from the loss.
type attempt struct {
	began, took time.Duration
	failed      bool
}

// attempts are sorted by their beginning.
type attempts []attempt

// since returns those that began after a moment.
func (all timedAttempts) since(moment time.Time) (later attempts) {
	for _, a := range all {
		if !a.began.Before(moment) {
			later = append(later, attempt{a.began.Sub(moment), a.took, a.failed})
		}
	}
	slices.SortFunc(later, func(a, b attempt) int { return cmp.Compare(a.began, b.began) })
	return later
}

func (all attempts) before(limit time.Duration) attempts {
	return slices.DeleteFunc(slices.Clone(all), func(a attempt) bool { return a.began >= limit })
}

func (all attempts) succeeded() attempts {
	return slices.DeleteFunc(slices.Clone(all), func(a attempt) bool { return a.failed })
}

func (all attempts) failures() int { return len(all) - len(all.succeeded()) }

func (all attempts) failedPercent() float64 { return 100 * float64(all.failures()) / float64(len(all)) }

// lastFailure returns when the last failed attempt began.
func (all attempts) lastFailure() (last time.Duration) {
	for _, a := range all {
		if a.failed {
			last = a.began
		}
	}
	return last
}

// failedSeconds lists the seconds in which an attempt began that has failed.
func (all attempts) failedSeconds() (seconds []int) {
	for _, a := range all {
		if a.failed {
			seconds = append(seconds, int(a.began.Seconds()))
		}
	}
	return slices.Compact(seconds)
}

// longestFailing returns the longest time during which every attempt that began has failed.
func (all attempts) longestFailing() (longest time.Duration) {
	first := 0 // of the current run of failures
	for i, a := range all {
		if first < i {
			longest = max(longest, a.began-all[first].began)
		}
		if !a.failed {
			first = i + 1
		}
	}
	return longest
}

// percentile99 returns the time within which 99 % of the successful attempts have ended.
func (all attempts) percentile99() time.Duration {
	good := all.succeeded()
	if len(good) == 0 {
		return 0
	}

	slices.SortFunc(good, func(a, b attempt) int { return cmp.Compare(a.took, b.took) })
	return good[len(good)*99/100].took
}
