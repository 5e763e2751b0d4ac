package snapshot

import (
	"errors"
	"os"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
)

// Typed returns the objects in a folder of the snapshot, such as pods/. It fails if one of them is unreadable.
func Typed[T any](f *os.File, keys Keys, folder string) ([]T, error) {
	objects, unreadable, err := Objects(f, keys, func(key string) bool { return strings.HasPrefix(key, folder) })
	if err != nil {
		return nil, err
	}
	if len(unreadable) > 0 {
		return nil, errors.New(unreadable[0])
	}
	typed := make([]T, len(objects))
	for i, o := range objects {
		err = errors.Join(err, runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &typed[i]))
	}
	return typed, err
}
