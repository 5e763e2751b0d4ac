package verify

import (
	"errors"
	"math/bits"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
)

func TestTheVerdictOfTheDatapath(t *testing.T) {
	const own, highest = 1<<24 | 5, ^uint32(0)
	rule := func(deny uint8, precedence, identity, length uint32, protocol uint8, port uint16) entry {
		e := entry{Flags: deny | uint8(length)<<3, Precedence: precedence}
		e.Key.Prefixlen = keyBits + length
		e.Key.Identity = identity
		e.Key.TrafficDirection = egress
		e.Key.Nexthdr = protocol
		e.Key.DestPortNetwork = bits.ReverseBytes16(port)
		return e
	}
	incoming := rule(0, 1, 0, 0, 0, 0)
	incoming.Key.TrafficDirection = 0
	for name, c := range map[string]struct {
		entries []entry
		open    bool
	}{
		"all is allowed":            {[]entry{rule(0, 1, 0, 0, 0, 0)}, true},
		"all ranges are allowed":    {[]entry{rule(0, 1, aggregateWorld, 0, 0, 0)}, true},
		"only the way in":           {[]entry{incoming}, false},
		"another identity":          {[]entry{rule(0, 1, own+1, 0, 0, 0)}, false},
		"a denial within the world": {[]entry{rule(0, 1, aggregateWorld, 0, 0, 0), rule(0, 1, 0, 0, 0, 0), rule(1, highest, own, 0, 0, 0)}, false},
		"no precedence":             {[]entry{rule(0, 0, 0, 0, 0, 0), rule(1, 0, own, 0, 0, 0)}, false},
		"a higher tier allows":      {[]entry{rule(0, 9, aggregateWorld, 0, 0, 0), rule(1, 5, own, 0, 0, 0)}, true},
		"a longer entry allows":     {[]entry{rule(1, 5, own, 0, 0, 0), rule(0, 9, own, 24, tcp, 80)}, true},
		"only another port denied":  {[]entry{rule(0, 1, own, 0, 0, 0), rule(1, highest, own, 24, tcp, 443)}, true},
		"only UDP is allowed":       {[]entry{rule(0, 1, own, 8, 17, 0)}, false},
		"ports 64 to 127":           {[]entry{rule(0, 1, own, 18, tcp, 64)}, true},
		"ports 128 to 255":          {[]entry{rule(0, 1, own, 17, tcp, 128)}, false},
	} {
		if open := (tables{identity: own, port: 80, entries: c.entries}).allows(); open != c.open {
			t.Errorf("%s: open is %t", name, open)
		}
	}
}

func TestOnlyPassedChecksPass(t *testing.T) {
	resultWith := map[outcome.Code]result{
		outcome.Done:    pass("dns", "it answers"),
		outcome.Failed:  fail(problem.VerifyDNS, "dns", "it gives a wrong address"),
		outcome.Unknown: notRun("dns", errors.New("no pod runs")),
	}
	for _, c := range []struct {
		codes []outcome.Code
		want  outcome.Code
	}{
		{[]outcome.Code{outcome.Done}, outcome.Done},
		{[]outcome.Code{outcome.Done, outcome.Unknown}, outcome.Unknown},
		{[]outcome.Code{outcome.Unknown, outcome.Failed}, outcome.Failed},
	} {
		var results []result
		for _, code := range c.codes {
			results = append(results, resultWith[code])
		}
		if v, code := verdictOf("test", results); code != c.want || v.Passed != (code == outcome.Done) || len(v.Checks)+len(v.NotChecked) != len(results) {
			t.Errorf("%v gives %d and %+v", c.codes, code, v)
		}
	}
}
