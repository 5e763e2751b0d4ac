package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome"
)

// longestIndex is the size limit of a repository's list. Large ones have 20 MB.
const longestIndex = 64 << 20

// chart downloads an archive, or a manifest. The address that it returns has no login and no parameters.
func (d *client) chart(ctx context.Context, c Chart, pinned *entry) (address string, archive []byte, err error) {
	if strings.HasPrefix(c.Repository, oci) {
		return d.fromRegistry(ctx, c)
	}
	r := repository{client: d}
	if c.Name == "" {
		archive, err = r.get(ctx, c.Repository, largest)
		return c.Repository, archive, err
	}
	r.known, r.lookup = d.addedToHelm(c.Repository)
	own, err := r.known.transport(d.Transport)
	if own != nil {
		d.through(oneHost{hostOf(c.Repository), own, cmp.Or(d.Transport, http.DefaultTransport)})
		defer d.through(d.Transport)
	}
	r.lookup = cmp.Or(r.lookup, err)
	address, archive, err = r.chart(ctx, c, pinned)
	if r.lookup != nil && untrusted(err) {
		err = fmt.Errorf("%w; %w", err, r.lookup)
	}
	return withoutLogins(address), archive, err
}

// repository is a client with what Helm knows of one repository.
type repository struct {
	*client
	known  helmRepository
	lookup error // why that may be incomplete; it matters only if the repository is private
}

// get reads an address, with the login for its host.
func (r repository) get(ctx context.Context, address string, limit int64) ([]byte, error) {
	host := hostOf(address)
	used, given := r.logins[host]
	if !given && host == hostOf(r.known.URL) {
		used = r.known.login()
	}
	var header http.Header
	if !used.empty() {
		header = used.header()
	}
	text, err := r.client.get(ctx, address, header, limit)
	if !denied(err) {
		return text, err
	}
	if header != nil { // it may be public, and the login too old
		if text, err := r.client.get(ctx, address, nil, limit); err == nil {
			return text, nil
		}
	}
	return nil, &deniedError{err, host, used, r.lookup}
}

// chart prefers the address that is pinned, because repositories drop old versions from their lists. That
// address may not be enough: the list may add parameters, which are not pinned.
func (r repository) chart(ctx context.Context, c Chart, pinned *entry) (address string, archive []byte, err error) {
	if pinned == nil {
		return r.listed(ctx, c)
	}
	there, err := r.get(ctx, pinned.URL, largest)
	var answer *answerError
	refused := errors.As(err, &answer) && answer.status/100 == 4 && answer.status != http.StatusTooManyRequests
	if err == nil && (r.simulated || digestOf(there) == pinned.Digest) || err != nil && !refused {
		return pinned.URL, there, err
	}
	address, archive, again := r.listed(ctx, c)
	if again != nil && err == nil { // the caller says that it has changed
		return pinned.URL, there, nil
	}
	return address, archive, again
}

// listed downloads the archive that the repository's list names.
func (r repository) listed(ctx context.Context, c Chart) (address string, archive []byte, err error) {
	address, digest, err := r.find(ctx, c)
	if err != nil {
		return "", nil, err
	}
	if archive, err = r.get(ctx, address, largest); err != nil {
		return "", nil, err
	}
	if has := digestOf(archive); digest != "" && digest != strings.TrimPrefix(has, "sha256:") {
		return "", nil, fmt.Errorf("%s has the digest %s, and the repository's index.yaml says %s", address, has, digest)
	}
	return address, archive, nil
}

type release struct {
	Version string   `yaml:"version"`
	URLs    []string `yaml:"urls"`
	Digest  string   `yaml:"digest"`
}

// find asks the repository where a version is.
func (r repository) find(ctx context.Context, c Chart) (address, digest string, err error) {
	base := strings.TrimRight(c.Repository, "/") + "/"
	text, err := r.get(ctx, base+"index.yaml", longestIndex)
	if err != nil {
		return "", "", err
	}
	if r.simulated { // its list cannot have all versions of its stand-ins
		return base + c.Name + "-" + c.Version + ".tgz", "", nil
	}
	var index struct {
		Entries map[string]yaml.Node `yaml:"entries"`
	}
	if err := yaml.Load(text, &index); err != nil || index.Entries == nil {
		return "", "", errors.New("its index.yaml is not that of a Helm repository")
	}
	listed, has := index.Entries[c.Name]
	if !has {
		return "", "", outcome.Refuse(c.Repository+" has no chart "+c.Name, fmt.Sprintf("it lists %d others", len(index.Entries)),
			"correct chart, or name, which is its default")
	}
	var releases []release
	if err := listed.Decode(&releases); err != nil {
		return "", "", fmt.Errorf("its index.yaml is damaged: %w", err)
	}
	i := -1
	for _, version := range spellings(c.Version) {
		if i < 0 {
			i = slices.IndexFunc(releases, func(r release) bool { return r.Version == version })
		}
	}
	if i < 0 {
		var newest []string
		for _, r := range releases {
			if len(newest) < 5 && !strings.Contains(r.Version, "-") { // no pre-releases
				newest = append(newest, r.Version)
			}
		}
		return "", "", outcome.Refuse("there is no version "+c.Version+" of the chart "+c.Name, "it is not in "+c.Repository,
			"choose another one, such as "+strings.Join(newest, ", "))
	}
	if len(releases[i].URLs) == 0 {
		return "", "", errors.New("its index.yaml has no address for that version")
	}
	from, err := url.Parse(base)
	if err != nil {
		return "", "", err
	}
	to, err := from.Parse(releases[i].URLs[0])
	if err != nil {
		return "", "", err
	}
	return to.String(), releases[i].Digest, nil
}
