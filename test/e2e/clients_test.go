package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// clients is a program of the scenes, for a door: until it gets a signal, one client writes to etcd and
// another one asks the Kubernetes API, each time on a new connection. A third one counts the API servers
// that answer. Then it prints their longest gaps and the lowest count, and fails if a write that was
// confirmed is not there.
func clients() int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	access := credentials(os.Getenv("ENV"))
	maps := "/api/v1/namespaces/default/configmaps"
	if len(os.Args) > 1 { // another resource, such as secrets
		maps = "/api/v1/namespaces/default/" + os.Args[1]
	}
	written := map[string]bool{}
	var both sync.WaitGroup
	both.Go(func() {
		longestGap(ctx, "writes to etcd", func(n int) error {
			name := fmt.Sprintf("write-%d.", n)
			_, err := request(access(), http.MethodPost, maps, fmt.Sprintf(`{"metadata":{"name":%q}}`, name+"x"))
			if err == nil || strings.Contains(err.Error(), "AlreadyExists") { // the first answer was lost
				written[name], err = true, nil
			}
			return err
		})
	})
	both.Go(func() {
		longestGap(ctx, "requests to the API", func(int) error {
			_, err := request(access(), http.MethodGet, "/version", "")
			return err
		})
	})
	both.Go(func() { fewest(ctx, access) })
	both.Wait()
	there, err := request(access(), http.MethodGet, maps, "")
	for tries := 0; err != nil && tries < 10; tries++ { // on a busy machine
		there, err = request(access(), http.MethodGet, maps, "")
	}
	if err != nil {
		panic(err)
	}
	for name := range written {
		if !strings.Contains(there, `"`+name+`x"`) {
			fmt.Println("lost:", name)
			err = os.ErrNotExist
		}
	}
	if err != nil {
		return 1
	}
	fmt.Println("no write was lost")
	return 0
}

// credentials returns a function that gives an admin's access. It gets a new kubeconfig when the secrets bundle
// changes, as users have to when the certificate authorities are replaced.
func credentials(env string) func() *rest.Config {
	var mu sync.Mutex
	var bundle []byte
	var access *rest.Config
	return func() *rest.Config {
		mu.Lock()
		defer mu.Unlock()
		now, err := os.ReadFile(filepath.Join(env, "secrets.age"))
		if err == nil && !bytes.Equal(now, bundle) {
			var text []byte
			issue := exec.Command("bastide", "kubeconfig", env)
			issue.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the interrupt that ends the clients must not reach it
			if text, err = issue.Output(); err == nil {
				access, err = clientcmd.RESTConfigFromKubeConfig(text)
			}
		}
		if bundle = now; err != nil {
			panic(err)
		}
		return access
	}
}

// longestGap repeats something until the end of ctx, and prints the longest time without success.
func longestGap(ctx context.Context, what string, do func(n int) error) {
	var longest time.Duration
	var why error
	last, n, failed := time.Now(), 0, 0
	for ctx.Err() == nil {
		err := do(n)
		if err != nil {
			why, failed = err, failed+1
		} else {
			n, longest, last = n+1, max(longest, time.Since(last)), time.Now()
		}
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond): // between two requests
		}
	}
	fmt.Printf("%d %s, longest gap %s, %d failed (%v)\n", n, what, max(longest, time.Since(last)).Round(time.Millisecond), failed, why)
}

// fewest prints how many API servers answered at any time, at least.
func fewest(ctx context.Context, access func() *rest.Config) {
	const controlPlane = "/api/v1/nodes?labelSelector=node-role.kubernetes.io/control-plane"
	least, at := -1, []string{}
	for ctx.Err() == nil {
		if text, err := request(access(), http.MethodGet, controlPlane, ""); err == nil {
			at = at[:0]
			for _, found := range internalIP.FindAllStringSubmatch(text, -1) {
				at = append(at, found[1])
			}
		}
		var answered atomic.Int32
		var all sync.WaitGroup
		for _, ip := range at {
			all.Go(func() {
				one := rest.CopyConfig(access())
				one.Host = "https://" + ip + ":6443"
				if _, err := request(one, http.MethodGet, "/version", ""); err == nil {
					answered.Add(1)
				}
			})
		}
		all.Wait()
		if n := int(answered.Load()); len(at) > 0 && (least < 0 || n < least) && ctx.Err() == nil {
			least = n
		}
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond): // between two rounds
		}
	}
	fmt.Println("API servers that answered at any time:", least)
}

var internalIP = regexp.MustCompile(`"type":\s*"InternalIP",\s*"address":\s*"([^"]+)"`)

func request(access *rest.Config, method, path, body string) (string, error) {
	transport, err := rest.TransportFor(access)
	if err != nil {
		return "", err
	}
	req, err := http.NewRequest(method, access.Host+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Close = true
	req.Header.Set("Content-Type", "application/json")
	resp, err := (&http.Client{Transport: transport, Timeout: 10 * time.Second}).Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= 300 {
		err = fmt.Errorf("%s: %s", resp.Status, text)
	}
	return string(text), err
}
