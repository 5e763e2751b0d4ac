package node

import (
	"testing"

	"github.com/cosi-project/runtime/pkg/resource/protobuf"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/cosi-project/runtime/pkg/state/impl/inmem"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
)

func TestAnEncodedResourceFollowsEachChange(t *testing.T) {
	n := &node{resources: state.WrapCore(inmem.NewState())}
	served := &encodedState{CoreState: n.resources}
	key := runtime.NewMetaKey(runtime.NamespaceName, "0x0a")

	putAndRead := func(value string) {
		t.Helper()
		key.TypedSpec().Value = value
		n.put(key)

		list, err := served.List(t.Context(), key.Metadata())
		if err != nil {
			t.Fatal(err)
		}
		sent, err := list.Items[0].(*protobuf.Resource).Marshal()
		if err != nil {
			t.Fatal(err)
		}
		want := "value: " + value + "\n"
		if got := sent.GetSpec().GetYamlSpec(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	putAndRead("first")
	if err := n.resources.Destroy(t.Context(), key.Metadata()); err != nil {
		t.Fatal(err)
	}
	putAndRead("recreated") // with the version of the first
	putAndRead("updated")
}
