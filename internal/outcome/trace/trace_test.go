package trace

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func TestLinesHaveStatusAndIDAndNoSecret(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/a" {
			w.Header().Set("X-Request-Id", "one")
			http.Redirect(w, r, "/b?X-Amz-Signature=hush&other=hush&uploads", http.StatusFound)
			return
		}
		w.Header().Set("X-Amz-Request-Id", "two")
		http.Error(w, "hush", http.StatusForbidden)
	}))
	var lines []string
	ctx := With(t.Context(), func(line string) { lines = append(lines, line) })
	client := http.Client{Transport: HTTP("test", nil)}
	for range 2 {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.Replace(server.URL, "://", "://me:hush@", 1)+"/a?page=2",
			strings.NewReader("hush"))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("X-Auth-Token", "hush")
		if res, err := client.Do(req); err == nil {
			_ = res.Body.Close()
		}
		server.Close()
	}
	text := strings.Join(lines, "\n")
	want := regexp.MustCompile(`^20\S+Z test POST http://\S+/a\?page=2 -> 302 request-id=one \(\S+s\)
\S+ test GET http://\S+/b\?X-Amz-Signature=\*+&other=\*+&uploads -> 403 request-id=two \(\S+\)
\S+ test POST \S+ -> no answer: .+$`)
	if !want.MatchString(text) || strings.Contains(text, "hush") {
		t.Error(text)
	}
}
