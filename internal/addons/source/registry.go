package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/errcode"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// oci begins the address of a chart in a container registry.
const oci = "oci://"

const (
	manifestType   = "application/vnd.oci.image.manifest.v1+json"
	archiveType    = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
	oldArchiveType = "application/tar+gzip" // of charts pushed before Helm 3.7
)

// fromRegistry downloads a chart from a container registry. It tries without a login first, so that a public chart
// starts no credential helper, and does not fail because a login has expired.
func (d *client) fromRegistry(ctx context.Context, c Chart) (address string, archive []byte, err error) {
	repo, err := remote.NewRepository(strings.TrimRight(strings.TrimPrefix(c.Repository, oci), "/"))
	if err != nil {
		return "", nil, outcome.Refuse(c.Repository+" is not the address of a chart",
			"it has to be oci://HOST/PATH/CHART, in lower case", "correct repository")
	}
	repo.ManifestMediaTypes = []string{manifestType}
	address, archive, err = d.pull(ctx, repo, c, login{})
	// Some registries answer that a private chart does not exist, and some limit the rate of anonymous users.
	if !denied(err) && !answered(err, http.StatusNotFound) && !answered(err, http.StatusTooManyRequests) {
		return address, archive, err
	}
	used, lookup := d.registryLogin(ctx, repo.Reference.Host())
	if !used.empty() {
		address, archive, err = d.pull(ctx, repo, c, used)
	}
	if denied(err) {
		err = &deniedError{err, repo.Reference.Registry, used, lookup}
	}
	return address, archive, err
}

// pull reads the manifest of a version, and then the archive that it names.
func (d *client) pull(
	ctx context.Context, repo *remote.Repository, c Chart, l login,
) (address string, archive []byte, err error) {
	repo.Client = &auth.Client{
		Client: &d.http, Cache: auth.NewCache(), Credential: auth.StaticCredential(repo.Reference.Host(), l.Credential),
	}
	var text []byte
	for _, version := range spellings(c.Version) {
		text, err = d.insist(ctx, func(ctx context.Context) ([]byte, error) {
			_, body, err := repo.FetchReference(ctx, strings.ReplaceAll(version, "+", "_")) // tags cannot have a plus
			return readAnswer(body, err, 1<<20)
		})
		if !answered(err, http.StatusNotFound) {
			break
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
		if !slices.Contains([]string{archiveType, oldArchiveType}, layer.MediaType) ||
			!estate.ChartDigest.MatchString(layer.Digest) {
			continue
		}
		archive, err := d.insist(ctx, func(ctx context.Context) ([]byte, error) {
			_, body, err := repo.Blobs().FetchReference(ctx, layer.Digest)
			return readAnswer(body, err, largest)
		})
		if err == nil && digestOf(archive) != layer.Digest {
			err = fmt.Errorf("the archive is not what its manifest says: it has the digest %s", digestOf(archive))
		}
		return "https://" + repo.Reference.Registry + "/v2/" + repo.Reference.Repository + "/blobs/" + layer.Digest, archive,
			err
	}
	return "", nil,
		outcome.Refuse(c.Repository+" is not a Helm chart", "its manifest names no chart archive", "correct repository")
}

// readAnswer reads the body that the library oras has opened. Of a registry's refusal it keeps only the status,
// because the text may repeat a login.
func readAnswer(body io.ReadCloser, err error, limit int64) ([]byte, error) {
	var answer *errcode.ErrorResponse
	switch {
	case errors.As(err, &answer):
		return nil, &answerError{status: answer.StatusCode}
	case errors.Is(err, errdef.ErrNotFound):
		return nil, &answerError{status: http.StatusNotFound}
	case errors.Is(err, auth.ErrBasicCredentialNotFound):
		return nil, &answerError{status: http.StatusUnauthorized}
	case err != nil:
		return nil, err
	}
	defer func() { _ = body.Close() }()
	return readAtMost(body, limit)
}
