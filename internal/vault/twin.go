package vault

import "time"

// Twin creates the bundle of another cluster that can read this one's data: Secrets inside etcd are
// encrypted with the same key. All authorities and other keys are new.
func (b *Bundle) Twin(talosVersion string, now time.Time) (*Bundle, error) {
	twin, err := Generate(talosVersion, now)
	if err != nil {
		return nil, err
	}
	twin.machine.Secrets.SecretboxEncryptionSecret = b.machine.Secrets.SecretboxEncryptionSecret
	twin.machine.Secrets.AESCBCEncryptionSecret = b.machine.Secrets.AESCBCEncryptionSecret
	twin.rotation.Retired = b.rotation.Retired // for older snapshots
	return twin, nil
}

// Keep stores a bundle. It refuses to replace one.
func (f File) Keep(b *Bundle) error {
	if err := f.vacant(); err != nil {
		return err
	}
	return f.write(b)
}
