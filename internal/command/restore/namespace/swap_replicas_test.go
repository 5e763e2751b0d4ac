package namespace

import (
	"reflect"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestASwapNamesTheOtherClaimsOfADatabase(t *testing.T) {
	have := &Storage{}
	for _, name := range []string{"pg-1", "pg-2", "db-1"} {
		have.claims = append(have.claims, core.PersistentVolumeClaim{Spec: core.PersistentVolumeClaimSpec{VolumeName: name + "-present"},
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"cnpg.io/cluster": name[:2], "cnpg.io/pvcRole": "PG_DATA"},
				OwnerReferences: []metav1.OwnerReference{{APIVersion: "postgresql.cnpg.io/v1", Kind: "Cluster", Name: name[:2]}}}})

		for life, created := range map[string]int64{"-first": 100, "-second": 200, "-present": 300} {
			have.volumes = append(have.volumes, core.PersistentVolume{Spec: core.PersistentVolumeSpec{ClaimRef: &core.ObjectReference{Name: name}},
				ObjectMeta: metav1.ObjectMeta{Name: name + life, CreationTimestamp: metav1.Unix(created, 0)}})
		}
	}

	for name, c := range map[string]struct {
		wishes []Wish
		want   Peers
	}{
		"from a point":  {[]Wish{{Claim: "pg-1"}}, Peers{[]string{"pg-2"}, nil, true}},
		"a kept volume": {[]Wish{{Claim: "pg-1", Volume: "pg-1-first"}}, Peers{[]string{"pg-2"}, []string{"pg-2-first"}, true}},
		"all together":  {[]Wish{{Claim: "pg-1"}, {Claim: "pg-2"}}, Peers{}},
		"a new claim":   {[]Wish{{Claim: "copy", Beside: true}}, Peers{}},
	} {
		s := SwapSurvey{have: have}
		for _, w := range c.wishes {
			s.exchanges = append(s.exchanges, &exchange{Wish: w, old: have.claim(w.Claim)})
		}

		if got := s.Peers(); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: found %+v, want %+v", name, got, c.want)
		}
	}
}
