package dumps

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"bastide/internal/backup/catalog"
	"bastide/internal/store"
)

// contents is what a point's record says of a dump. It is encrypted like a snapshot of etcd, because it names tables.
type contents struct {
	catalog.Catalog
	Permissions map[string]string `json:"permissions"` // by user
}

const (
	// largestEncrypted is shared by all databases of a point, so that its record stays small enough to be read.
	largestEncrypted = 2 << 20
	largestPlain     = 256 << 20
)

var errNoCatalog = errors.New("the restore point does not list its tables and rights")

func (d Databases) encrypt(c contents) (string, error) {
	keyring, err := d.session.Keyring()
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	sealed, err := d.session.Vault().EncryptSnapshot(keyring, &out)
	if err != nil {
		return "", err
	}
	packed := gzip.NewWriter(sealed)
	if err := errors.Join(json.NewEncoder(packed).Encode(c), packed.Close(), sealed.Close()); err != nil {
		return "", err
	}
	if out.Len() > largestEncrypted/len(d.inFile().Databases) {
		return "", fmt.Errorf("its %d objects are too many for the point's record", len(c.Objects))
	}
	return base64.StdEncoding.EncodeToString(out.Bytes()), nil
}

func (d Databases) contentsOf(db store.PointDatabase) (c contents, err error) {
	if db.Catalog == "" {
		return c, errNoCatalog
	}
	keyring, err := d.session.Keyring()
	if err != nil {
		return c, err
	}
	plain, err := keyring.DecryptSnapshot(base64.NewDecoder(base64.StdEncoding, strings.NewReader(db.Catalog)))
	if err == nil {
		plain, err = gzip.NewReader(plain)
	}
	if err == nil {
		err = json.NewDecoder(io.LimitReader(plain, largestPlain)).Decode(&c)
	}
	if err != nil {
		return contents{}, fmt.Errorf("the point's list of its tables and rights does not open: %w", err)
	}
	return c, nil
}
