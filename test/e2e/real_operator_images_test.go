//go:build linux && soak

package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
)

// built returns a program of tools/build.sh that only this test needs.
func (o operated) built(name string) string {
	return o.output("../../tools/build.sh", name, o.toolCache())
}

func (o operated) operatorImage() metal.Image {
	const at = "/operator/manager_" + runtime.GOARCH
	return metal.Image{Entry: []string{"/manager"}, User: "65532",
		Files: map[string]string{at: o.built("cloudnative-pg")}, Links: map[string]string{"/manager": at}}
}

// postgresMajor returns the version of Debian's PostgreSQL.
func (o operated) postgresMajor() string {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(found) == 0 {
		o.t.Skip("it needs Debian's package postgresql")
	}
	return filepath.Base(filepath.Dir(filepath.Dir(found[0])))
}

// postgresImage has that PostgreSQL, a shell, and the user that the operator expects.
func (o operated) postgresImage() metal.Image {
	home := "/usr/lib/postgresql/" + o.postgresMajor()
	img := metal.Image{User: "26", Links: map[string]string{},
		Files: map[string]string{"/bin/busybox": program.Need(o.t, "busybox")},
		Texts: map[string]string{"/etc/passwd": "postgres:x:26:26::/var/lib/postgresql:/bin/sh\n", "/etc/group": "postgres:x:26:\n"}}

	add := func(file string) { img.Files[file] = file }
	for name := range strings.FieldsSeq("postgres initdb psql pg_ctl pg_controldata pg_basebackup pg_rewind pg_isready") {
		add(home + "/bin/" + name)
		img.Links["/usr/local/bin/"+name] = home + "/bin/" + name
	}
	for name := range strings.FieldsSeq("plpgsql dict_snowball libpqwalreceiver") {
		add(home + "/lib/" + name + ".so")
	}
	for name := range strings.FieldsSeq("sh sleep cat") {
		img.Links["/bin/"+name] = "busybox"
	}

	add("/usr/share/zoneinfo/UTC")
	succeeds(o.t, filepath.WalkDir("/usr/share/postgresql/"+o.postgresMajor(), func(file string, entry fs.DirEntry, err error) error {
		optional := strings.Contains(file, "/man/") || (strings.Contains(file, "/extension/") && !strings.Contains(file, "plpgsql"))
		if err == nil && entry.Type().IsRegular() && !optional {
			add(file)
		}
		return err
	}))
	return img
}

// barmanArchiver is a program of Debian's package barman-cli-cloud.
const barmanArchiver = "barman-cloud-wal-archive"

// barmanModules are the beginnings of the names of the Python packages that Barman imports.
const barmanModules = "barman boto3 botocore certifi chardet charset_normalizer dateutil idna jmespath psycopg2 requests " +
	"s3transfer six.py urllib3"

// withBarman adds Debian's Barman and its Python to an image.
func (o operated) withBarman(img metal.Image) metal.Image {
	const packages = "/usr/lib/python3/dist-packages/"
	patterns := []string{"/usr/bin/barman-cloud-*", "/usr/bin/python3", "/usr/lib/python3.*"}
	for name := range strings.FieldsSeq(barmanModules) {
		patterns = append(patterns, packages+name+"*")
	}

	unused := regexp.MustCompile(`^/usr/lib/python3[^/]*/(config-|test/)|/botocore/data/[^/]+/`)
	add := func(file string, _ fs.DirEntry, err error) error {
		info, unread := os.Stat(file) // some are links
		if unread == nil && info.Mode().IsRegular() && (!unused.MatchString(file) || strings.Contains(file, "/data/s3/")) {
			img.Files[file] = file
		}
		return err
	}

	for _, pattern := range patterns {
		found, _ := filepath.Glob(pattern) // the patterns are valid
		for _, top := range found {
			succeeds(o.t, filepath.WalkDir(top, add))
		}
	}
	return img
}
