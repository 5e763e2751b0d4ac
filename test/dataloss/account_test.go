//go:build cluster || soak

package dataloss

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// accountInProcess makes the calls that printed commands of scw stand for, because scw cannot reach a region in memory.
type accountInProcess struct{ regionClient }

const (
	apiKeys       = "/iam/v1alpha1/api-keys"
	secretManager = "/secret-manager/v1beta1/regions/"
)

var (
	scriptSettings = regexp.MustCompile(`(?m)^PROJECT=(\S+) REGION=(\S+) NEW_KEY=(true|false) `)
	// storedKey matches the calls of a script for an application whose key goes into Secret Manager.
	storedKey = regexp.MustCompile(`(?m)^application (\S+) .*\npolicy (?:.*\\\n)*.*\n(?:deny .*\n)?stored_key \d+ (\S+)$`)
)

func (a accountInProcess) Delete(ctx context.Context, line string) error {
	for command := range strings.SplitSeq(line, "; ") {
		var uri string
		if key := regexp.MustCompile(keyDeletion).FindStringSubmatch(command); key != nil {
			uri = apiKeys + "/" + key[1]
		} else {
			version := regexp.MustCompile(versionDeletion).FindStringSubmatch(command)
			uri = secretManager + version[3] + "/secrets/" + version[1] + "/versions/" + version[2]
		}

		err := expect(a.Region(ctx, http.MethodDelete, uri, ""))
		if err != nil && !strings.HasSuffix(command, "|| true") {
			return fmt.Errorf("%s: %w", command, err)
		}
	}
	return nil
}

// Create stores the keys of a script. It sets no rights, and skips the keys that the script only shows to the user.
func (a accountInProcess) Create(ctx context.Context, script string) error {
	settings := scriptSettings.FindStringSubmatch(script)
	if settings == nil {
		return errors.New("the script of iam names no project and region")
	}
	project := settings[1]
	secrets := secretManager + settings[2] + "/secrets"
	newKey := settings[3] == "true"

	for _, call := range storedKey.FindAllStringSubmatch(script, -1) {
		application, err := a.find(ctx, "/iam/v1alpha1/applications?organization_id="+project, call[1])
		if err != nil {
			return err
		}
		secret, err := a.find(ctx, secrets+"?project_id="+project, call[2])
		if err != nil {
			return err
		}

		versions := secrets + "/" + secret + "/versions"
		if status, _ := a.Region(ctx, http.MethodGet, versions+"/latest_enabled", ""); status == http.StatusOK && !newKey {
			continue
		}
		if err := a.storeKey(ctx, application, project, versions); err != nil {
			return err
		}
	}
	return nil
}

// find returns the ID of the application or secret with a name. The estate has had all that it can use from the start.
func (a accountInProcess) find(ctx context.Context, list, name string) (string, error) {
	status, answer := a.Region(ctx, http.MethodGet, list+"&name="+name, "")
	if err := expect(status, answer); err != nil {
		return "", err
	}

	var found struct{ Applications, Secrets []struct{ ID, Name string } }
	if err := json.Unmarshal(answer, &found); err != nil {
		return "", err
	}

	for _, one := range append(found.Applications, found.Secrets...) {
		if one.Name == name {
			return one.ID, nil
		}
	}
	return "", fmt.Errorf("%s lacks %s, and only the real script creates it", list, name)
}

// storeKey creates an API key, and adds it to the versions of a secret.
func (a accountInProcess) storeKey(ctx context.Context, application, project, versions string) error {
	request := fmt.Sprintf(`{"application_id": %q, "default_project_id": %q}`, application, project)
	status, answer := a.Region(ctx, http.MethodPost, apiKeys, request)
	if err := expect(status, answer); err != nil {
		return err
	}

	var key struct {
		AccessKey string `json:"access_key"`
	}
	if err := json.Unmarshal(answer, &key); err != nil {
		return err
	}

	version := fmt.Sprintf(`{"description": %q, "data": %q}`, key.AccessKey, base64.StdEncoding.EncodeToString(answer))
	return expect(a.Region(ctx, http.MethodPost, versions, version))
}
