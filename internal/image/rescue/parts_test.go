package rescue

import (
	"testing"
)

func FuzzParts(f *testing.F) {
	f.Add([]byte("x"))
	f.Add(append(make([]byte, block), "2\n0\n512\n1024\n512\n"...))
	f.Fuzz(func(t *testing.T, archive []byte) {
		parts, err := partsOf(archive)
		if err == nil && len(parts) == 0 {
			t.Error("an image without content")
		}
		for i, p := range parts {
			if p.length <= 0 || i > 0 && p.from < parts[i-1].from+parts[i-1].length {
				t.Fatalf("%v", parts)
			}
		}
	})
}
