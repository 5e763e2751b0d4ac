package price

import (
	_ "embed"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"
)

// Item is something with a price, such as instance/PLAY2-NANO.
type Item string

// Unit is what a price refers to.
type Unit string

const (
	Hour   Unit = "hour"
	GBHour Unit = "GB-hour" // decimal GB
	Month  Unit = "month"   // a full month, even if only a part of it is used
	Once   Unit = "once"    // a fee for setting up
	GB     Unit = "GB"      // for each GB of traffic
)

// Price is the price of one unit.
type Price struct {
	Amount Amount
	Unit   Unit
	Source string // the live catalogue, or the date and origin of the table's row
}

type Book struct {
	prices map[Item]Price
	// Note is printed with the prices, for example if the catalogue could not be read.
	Note string
	// Files has the sizes of image files in the bucket, by key, because the estate's file does not
	// have them.
	Files map[string]int64
}

func (b Book) Find(i Item) (Price, bool) {
	p, ok := b.prices[i]
	return p, ok
}

// Over returns a copy of the book with newer prices.
func (b Book) Over(newer map[Item]Price) Book {
	b.prices = maps.Clone(b.prices)
	maps.Copy(b.prices, newer)
	return b
}

//go:embed table.txt
var tableText string

// sources describe the origin of a row.
var sources = map[string]string{
	"api":       "answer of the API",
	"catalogue": "public catalogue",
	"published": "published list",
	"page":      "price page",
}

// Table returns the prices of this build.
func Table() Book { return Book{prices: table()} }

var table = sync.OnceValue(func() map[Item]Price {
	prices, err := parseTable(tableText)
	if err != nil {
		panic("the table of prices: " + err.Error()) // a bug that every test finds
	}
	return prices
})

func parseTable(text string) (map[Item]Price, error) {
	prices := map[Item]Price{}
	for n, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		f := strings.Fields(line)
		if len(f) == 0 {
			continue
		}
		if len(f) != 5 {
			return nil, fmt.Errorf("line %d has %d columns, not 5", n+1, len(f))
		}
		amount, err := ParseAmount(f[1])
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		}
		switch Unit(f[2]) {
		case Hour, GBHour, Month, Once, GB:
		default:
			return nil, fmt.Errorf("line %d: %s is no unit", n+1, f[2])
		}
		if _, err := time.Parse(time.DateOnly, f[3]); err != nil {
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		}
		if sources[f[4]] == "" {
			return nil, fmt.Errorf("line %d: %s is no source", n+1, f[4])
		}
		if _, twice := prices[Item(f[0])]; twice {
			return nil, fmt.Errorf("line %d: %s is there already", n+1, f[0])
		}
		prices[Item(f[0])] = Price{amount, Unit(f[2]), fmt.Sprintf("table %s (%s)", f[3], sources[f[4]])}
	}
	return prices, nil
}
