package dumps

import (
	"testing"

	"bastide/internal/backup/catalog"
)

func TestOnlyACopyWithTimescaleIsWarnedOf(t *testing.T) {
	for _, extension := range []string{"timescaledb", "unaccent"} {
		for _, copied := range []bool{true, false} {
			point := catalog.Common(catalog.Catalog{}, catalog.Catalog{Extensions: []string{extension}})
			if gap := timescaleGap("app", point, copied); (gap != "") != (copied && extension == "timescaledb") {
				t.Errorf("%s, copied %t: %q", extension, copied, gap)
			}
		}
	}
}
