package api

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// RegistryTokenPath begins the path at which Scaleway hands out the tokens of its registries.
const RegistryTokenPath = "/registry-internal/v1/regions/"

// registryToken stands for a key in some scopes. The key's rights are checked at each call.
type registryToken struct {
	secretKey string
	scopes    []string // NAMESPACE/IMAGE:ACTION
}

func registryDenied() error {
	return &registryError{http.StatusUnauthorized, "UNAUTHORIZED", "authentication required"}
}

// issueToken ignores the user's name, as Scaleway does. Without a password the token is anonymous.
func (c *registryCall) issueToken() error {
	_, secret, _ := c.req.BasicAuth()
	if _, ok := c.rightsOf(secret); !ok && secret != "" {
		return registryDenied()
	}
	token := registryToken{secretKey: secret}
	for scope := range strings.FieldsSeq(strings.Join(c.req.URL.Query()["scope"], " ")) {
		name, actions, _ := strings.Cut(strings.TrimPrefix(scope, "repository:"), ":")
		for action := range strings.SplitSeq(actions, ",") {
			token.scopes = append(token.scopes, name+":"+action)
		}
	}
	text := rand.Text()
	c.tokens[text] = token
	return c.reply(http.StatusOK, doc{"token": text, "access_token": text, "expires_in": 300})
}

func (g *Registry) rightsOf(secret string) (Credential, bool) {
	k, err := (&call{world: g.region.world}).credential(secret)
	return k, err == nil && uuidPattern.MatchString(secret)
}

// authorize checks the call's token, and tells a client that it refuses where to get one.
func (c *registryCall) authorize() error {
	action := "push"
	scope := c.name.path() + ":pull,push"
	if c.kind != "blobs/uploads" && (c.req.Method == http.MethodGet || c.req.Method == http.MethodHead) {
		action = "pull"
		scope = c.name.path() + ":pull"
	}
	token, known := c.tokens[strings.TrimPrefix(c.req.Header.Get("Authorization"), "Bearer ")]
	if known && c.kind == "" {
		return nil
	}
	c.namespace = c.namespaceOf(c.name)
	if slices.Contains(token.scopes, c.name.path()+":"+action) && c.allows(token.secretKey, c.name, action) {
		return nil
	}
	realm := "https://api.scaleway.com" + RegistryTokenPath + c.name.region
	if c.name.region == "" { // clients refuse a realm at another port of loopback
		realm = "http://" + c.req.Host + RegistryTokenPath + c.servingRegion()
	}
	challenge := fmt.Sprintf(`Bearer realm="%s/tokens",service="registry"`, realm)
	if c.kind != "" {
		challenge += fmt.Sprintf(`,scope="repository:%s"`, scope)
		c.detail = accessIn(scope)
	}
	if known {
		challenge += `,error="insufficient_scope"`
	}
	c.answer.header.Set("WWW-Authenticate", challenge)
	return registryDenied()
}

// accessIn lists the actions of NAMESPACE/IMAGE:ACTIONS, as Distribution does in the detail of a refusal.
func accessIn(scope string) (access []doc) {
	name, actions, _ := strings.Cut(scope, ":")
	for action := range strings.SplitSeq(actions, ",") {
		access = append(access, doc{"Type": "repository", "Class": "", "Name": name, "Action": action})
	}
	return access
}

// servingRegion returns the region for a call that names none. An estate that was rebuilt in another region must not
// depend on the default one, which may be down.
func (c *registryCall) servingRegion() string {
	if c.namespace == nil {
		return c.home
	}
	return c.namespace.Region
}

// allows says whether a key may pull or push an image. Nobody may in a namespace that does not exist.
func (g *Registry) allows(secret string, name imageName, action string) bool {
	n := g.namespaceOf(name)
	if n == nil {
		return false
	}
	need := right{product: "registry", action: "write", project: n.Project}
	if action == "pull" {
		need.action = "read"
		public := n.Public
		if i := g.region.world.imageIn(n, name.image); i != nil && i.Visibility != "inherit" {
			public = i.Visibility == "public"
		}
		if public {
			return true
		}
	}
	if k, ok := g.rightsOf(secret); !ok || !k.may(need) {
		return false
	}
	_, taken := g.region.faults.Permission(func(names []string) bool { return denied(names, need) })
	return !taken
}
