// Package price calculates what an estate costs, line by line, for what the file asks for and for
// what exists. It counts in whole nano-euros, so sums do not depend on the order or on rounding.
package price

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"
)

// Amount is an amount of money in nano-euros, excluding tax. Scaleway's finest price is a thousand
// times larger.
type Amount int64

const Euro Amount = 1e9

// HoursAMonth is how Scaleway converts hourly to monthly prices.
const HoursAMonth = 730

// ParseAmount reads euros such as 0.02754. It refuses more than 9 decimals and does not round.
func ParseAmount(text string) (Amount, error) {
	whole, part, _ := strings.Cut(text, ".")
	if len(part) > 9 {
		return 0, fmt.Errorf("%q has more than 9 decimals", text)
	}
	euros, err := strconv.ParseUint(whole, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%q is no amount in euros", text)
	}
	nanos, err := strconv.ParseUint((part + "000000000")[:9], 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%q is no amount in euros", text)
	}
	return Amount(euros)*Euro + Amount(nanos), nil
}

// Euros formats the amount with up to 9 decimals, rounded half away from zero.
func (a Amount) Euros(decimals int) string {
	sign := ""
	if a < 0 {
		sign, a = "-", -a
	}
	step := Amount(1)
	for range 9 - decimals {
		step *= 10
	}
	a = (a + step/2) / step
	if a == 0 {
		sign = ""
	}
	digits := fmt.Sprintf("%0*d", decimals+1, int64(a))
	if decimals == 0 {
		return sign + digits
	}
	return sign + digits[:len(digits)-decimals] + "." + digits[len(digits)-decimals:]
}

// String formats the exact amount, such as 0.02754 or 12.
func (a Amount) String() string {
	return strings.TrimSuffix(strings.TrimRight(a.Euros(9), "0"), ".")
}

func (a Amount) MarshalJSON() ([]byte, error) { return []byte(a.String()), nil }

func (a *Amount) UnmarshalJSON(text []byte) (err error) {
	digits, negative := strings.CutPrefix(string(text), "-")
	if *a, err = ParseAmount(digits); negative {
		*a = -*a
	}
	return err
}

// share returns n/whole of the amount, rounded half up. It turns a price per GB into the price of
// some bytes.
func (a Amount) share(n, whole uint64) Amount {
	hi, lo := bits.Mul64(uint64(a), n)
	lo, carry := bits.Add64(lo, whole/2, 0)
	if hi += carry; hi >= whole {
		return 0 // more than 9 billion euros; no bill is that high
	}
	q, _ := bits.Div64(hi, lo, whole)
	return Amount(q)
}
