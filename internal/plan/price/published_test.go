package price

import (
	"os"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// entry is a billed item that is in no file.
type entry struct {
	Name string
	Part
}

// list calculates the price of a list of items.
func list(name string, asks []entry, book Book) Bill {
	b := Bill{Estate: name}
	for _, a := range asks {
		l := Line{Name: a.Name, What: a.What, Note: a.Note}
		l.Want, l.Source, l.NotPriced = book.cost(a.Part)
		b.add(l)
	}
	return b
}

// publicEstate is an estate with public nodes that its author described: three control plane
// Instances, each with a reserved address and a volume from a snapshot, and one worker of Elastic
// Metal. An environment file cannot describe it.
func publicEstate(metal ...entry) []entry {
	count := func(name, what string, item Item, n int64) entry {
		return entry{name, Part{What: what, Item: item, Count: n}}
	}
	stored := func(name, what string, item Item, gb int64) entry {
		return entry{name, Part{What: what, Item: item, Bytes: gb * gigabyte}}
	}
	return append([]entry{
		count("control plane", "3 PLAY2-NANO", "instance/PLAY2-NANO", 3),
		count("their addresses", "3 public IPv4 addresses", "ipv4", 3),
		stored("their volumes", "60 GB at 5000 IOPS", "block/5000", 60),
		stored("Talos snapshot", "20 GB", "snapshot", 20),
		stored("Talos image in the bucket", "1 GB", "object-storage", 1),
	}, metal...)
}

var (
	byTheHour  = entry{"worker", metal(blueprint.MetalServer{Type: "EM-A116X-SSD", Billing: "hourly"})[0]}
	byTheMonth = entry{"worker", metal(blueprint.MetalServer{Type: "EM-A116X-SSD", Billing: "monthly"})[0]}
	setUp      = entry{"worker, once", metal(blueprint.MetalServer{Type: "EM-A116X-SSD", Billing: "monthly"})[1]}
)

func privateEstate(t *testing.T) Bill {
	t.Helper()
	e, err := estate.Load("testdata/private.yaml")
	if err != nil {
		t.Fatal(err)
	}
	g, err := blueprint.Build(e, nil, e.Admin.PublicKeys)
	if err != nil {
		t.Fatal(err)
	}
	return Make(g, nil, Table())
}

// The results match what the authors of two estates published: 20.10 a month for a PLAY2-NANO,
// 27.99 for the metal, about 4 a day for the public estate and about 218 a month for the private
// one.
func TestPublishedEstates(t *testing.T) {
	nano := list("", []entry{{"", Part{Item: "instance/PLAY2-NANO", Count: 1}}}, Table()).Want
	if got := nano.Month.Euros(2); got != "20.10" {
		t.Errorf("a PLAY2-NANO is %s a month", got)
	}
	monthly := list("", publicEstate(byTheMonth, setUp), Table())
	if metal := monthly.Lines[5]; metal.Want.Month.Euros(2) != "27.99" || monthly.Want.Once.Euros(2) != "27.99" {
		t.Errorf("the metal is %s a month and %s once", metal.Want.Month, monthly.Want.Once)
	}
	hourly := list("", publicEstate(byTheHour), Table())
	if day := hourly.Want.Day(); day < 39*Euro/10 || day > 45*Euro/10 {
		t.Errorf("the public estate is %s a day, about 4 was published", day.Euros(2))
	}
	private := privateEstate(t)
	if month := private.Want.Month; month < 216*Euro || month > 220*Euro {
		t.Errorf("the private estate is %s a month, about 218 was published", month.Euros(2))
	}
	for _, b := range []Bill{hourly, monthly} {
		if len(b.NotPriced()) > 0 {
			t.Errorf("not priced: %+v", b.NotPriced())
		}
	}
}

// The reference gives the prices that cost shows for the examples.
func TestPricesInTheReference(t *testing.T) {
	text, err := os.ReadFile("../../../docs/reference.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, example := range []string{"examples/private", "examples/public"} {
		e, err := estate.Load("../../../" + example + "/estate.yaml")
		if err != nil {
			t.Fatal(err)
		}
		g, err := blueprint.Build(e, nil, e.Admin.PublicKeys)
		if err != nil {
			t.Fatal(err)
		}
		if want := "`" + example + "` costs " + Make(g, nil, Table()).Want.Month.Euros(2); !strings.Contains(string(text), want) {
			t.Errorf("docs/reference.md does not say: %s", want)
		}
	}
}
