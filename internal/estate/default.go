package estate

import (
	"fmt"
	"net/netip"
	"reflect"
	"strconv"
)

// Default sets the defaults in the estate tags of the types: private, small, and never
// open to the world. admin.cidrs has no default.
func Default(e *Estate) {
	for i := range e.Pools {
		if p := &e.Pools[i]; IsMetal(p.Type) && p.Metal == nil {
			p.Metal = &Metal{}
		}
	}
	e.switchOnForHosts()
	fill(reflect.ValueOf(e).Elem())
	if e.Tenants != nil && e.Addons.Sandbox.Enabled == nil {
		e.Addons.Sandbox.Enabled = new(true)
	}
	e.Addons.switchOn(e.AnyPoolHas(GVisorExtension), !e.Public())
}

// switchOn sets the profiles of which the file says nothing. A public estate cannot have the cloud controller,
// and has to ask for the storage driver, because released files lack its API key.
func (a *Addons) switchOn(gVisor, private bool) {
	for enabled, on := range map[**bool]bool{
		&a.Cilium.Enabled: true, &a.CloudController.Enabled: private, &a.Storage.Enabled: private, &a.KubeletCertificates.Enabled: true,
		&a.Sandbox.Enabled: gVisor,
	} {
		if *enabled == nil {
			on = on && is(a.Defaults)
			*enabled = &on
		}
	}
}

func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			fill(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			fill(v.Index(i))
		}
	case reflect.Struct:
		for _, f := range fieldsOf(v.Type()) {
			if value := v.Field(f.index); f.fallback != "" && value.IsZero() {
				setWritten(value, f.fallback)
			} else {
				fill(value)
			}
		}
	}
}

// setWritten sets a field to its default. A default that does not parse is a bug.
func setWritten(v reflect.Value, text string) {
	var err error
	switch v.Interface().(type) {
	case Size:
		var size Size
		size, err = ParseSize(text)
		v.SetInt(int64(size))
	case Prefix:
		var prefix netip.Prefix
		prefix, err = netip.ParsePrefix(text)
		v.Set(reflect.ValueOf(Prefix{prefix}))
	case *bool:
		on := text == "true"
		v.Set(reflect.ValueOf(&on))
	case int:
		var i int
		i, err = strconv.Atoi(text)
		v.SetInt(int64(i))
	default:
		v.SetString(text)
	}
	if err != nil {
		panic(fmt.Sprintf("estate: default %q: %v", text, err))
	}
}
