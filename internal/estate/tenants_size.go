package estate

import (
	"math"
	"regexp"
	"strings"
)

// The values of quota.objectSize. The least has room for what up writes into a tenant's namespace.
const (
	leastObjectSize = 32 * KiB
	mostObjectSize  = MiB
)

// writtenTenantSize has the forms of writtenSize, and also kB and KiB.
var writtenTenantSize = regexp.MustCompile(caseless(`^ *([0-9]{1,12}(?:\.[0-9]{1,2})?) *([KMGT]B|[KMGT]iB?) *$`))

// parseTenantSize reads a size in the section tenants. Nothing is bought by such a size, so it takes more forms than
// ParseSize: a bare 0, KiB, and kB or a fraction such as 1.2Gi, which it rounds up to KiB or the next smaller unit.
func parseTenantSize(text string) (Size, error) {
	if text == "0" {
		return 0, nil
	}
	size, err := ParseSize(text)
	m := writtenTenantSize.FindStringSubmatch(text)
	if err == nil || m == nil {
		return size, err
	}
	units := map[string]Size{"kb": 1000, "ki": KiB, "mi": MiB, "gi": GiB, "ti": GiB << 10}
	unit, rounded := units[strings.ToLower(m[2][:2])]
	n := Size(hundredths(m[1]))
	if !rounded || n >= math.MaxInt64/unit {
		return 0, err
	}
	step := max(KiB, unit>>10)
	return (n*unit/100 + step - 1) / step * step, nil
}
