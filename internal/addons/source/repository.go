package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// longestIndex is the size limit of a repository's list. Large ones have 20 MB.
const longestIndex = 64 << 20

// chart downloads an archive, or a manifest. It prefers the address that is pinned, because repositories drop
// old versions from their lists.
func (d *client) chart(ctx context.Context, c Chart, pinned *entry) (address string, archive []byte, err error) {
	if c.Name == "" {
		archive, err = d.get(ctx, c.Repository, nil, largest)
		return c.Repository, archive, err
	}
	if strings.HasPrefix(c.Repository, oci) {
		return d.fromRegistry(ctx, c)
	}
	if pinned != nil {
		archive, err = d.get(ctx, pinned.URL, nil, largest)
		if !answered(err, http.StatusNotFound) {
			return pinned.URL, archive, err
		}
	}
	address, digest, err := d.find(ctx, c)
	if err != nil {
		return "", nil, err
	}
	if archive, err = d.get(ctx, address, nil, largest); err != nil {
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
func (d *client) find(ctx context.Context, c Chart) (address, digest string, err error) {
	base := strings.TrimRight(c.Repository, "/") + "/"
	text, err := d.get(ctx, base+"index.yaml", nil, longestIndex)
	if err != nil {
		return "", "", err
	}
	if d.simulated { // its list cannot have all versions of its stand-ins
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
	i := slices.IndexFunc(releases, func(r release) bool { return r.Version == c.Version })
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

// oci begins the address of a chart in a container registry.
const oci = "oci://"

const (
	manifestType = "application/vnd.oci.image.manifest.v1+json"
	archiveType  = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
)

// fromRegistry reads the manifest of a version, and then the archive that it names.
func (d *client) fromRegistry(ctx context.Context, c Chart) (address string, archive []byte, err error) {
	host, name, _ := strings.Cut(strings.TrimPrefix(c.Repository, oci), "/")
	base := "https://" + host + "/v2/" + name
	header := http.Header{"Accept": {manifestType}}
	tag := strings.ReplaceAll(c.Version, "+", "_") // tags cannot have a plus
	text, err := d.get(ctx, base+"/manifests/"+tag, header, 1<<20)
	if answered(err, http.StatusUnauthorized) {
		if err = d.login(ctx, header, err); err == nil {
			text, err = d.get(ctx, base+"/manifests/"+tag, header, 1<<20)
		}
	}
	if err != nil {
		return "", nil, err
	}
	var manifest struct {
		Layers []struct {
			MediaType string `json:"mediaType"`
			Digest    string `json:"digest"`
		} `json:"layers"`
	}
	if err := decode(text, &manifest); err != nil {
		return "", nil, err
	}
	for _, layer := range manifest.Layers {
		if layer.MediaType != archiveType || !estate.ChartDigest.MatchString(layer.Digest) {
			continue
		}
		address := base + "/blobs/" + layer.Digest
		archive, err := d.get(ctx, address, header, largest)
		if err == nil && digestOf(archive) != layer.Digest {
			err = fmt.Errorf("the archive is not what its manifest says: it has the digest %s", digestOf(archive))
		}
		return address, archive, err
	}
	return "", nil, outcome.Refuse(c.Repository+" is not a Helm chart", "its manifest names no chart archive", "correct repository")
}

var parameter = regexp.MustCompile(`(\w+)="([^"]*)"`)

// login gets the token that a registry gives to everybody.
func (d *client) login(ctx context.Context, header http.Header, refused error) error {
	var a *answerError
	if !errors.As(refused, &a) || !strings.HasPrefix(strings.ToLower(a.challenge), "bearer ") {
		return refused
	}
	query, realm := url.Values{}, ""
	for _, match := range parameter.FindAllStringSubmatch(a.challenge, -1) {
		if match[1] == "realm" {
			realm = match[2]
		} else if match[1] != "error" {
			query.Set(match[1], match[2])
		}
	}
	text, err := d.get(ctx, realm+"?"+query.Encode(), nil, 1<<20)
	if err != nil {
		return err
	}
	var answer struct {
		Token       string `json:"token"`
		AccessToken string `json:"access_token"`
	}
	if err := decode(text, &answer); err != nil {
		return err
	}
	header.Set("Authorization", "Bearer "+cmp.Or(answer.Token, answer.AccessToken))
	return nil
}
