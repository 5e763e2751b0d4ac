package compat

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"bastide/internal/ui"
)

// metrics lists those of a status that has one of everything.
func (o offers) metrics(t *testing.T) {
	var status ui.Status
	fill(reflect.ValueOf(&status).Elem())
	families, err := ui.Metrics(status, time.Time{}).Gather()
	check(t, err)
	for _, f := range families {
		o.add("metric %s: %s", f.GetName(), strings.ToLower(f.GetType().String()))
		for _, m := range f.GetMetric() {
			for _, label := range m.GetLabel() {
				o.add("metric %s: label %s", f.GetName(), label.GetName())
			}
		}
	}
}

func fill(v reflect.Value) {
	if !v.CanSet() {
		return
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString("text")
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	}
}
