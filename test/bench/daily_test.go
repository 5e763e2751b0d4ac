package main

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"
)

func took(seconds time.Duration) sample {
	begin := time.Unix(0, 0)
	return sample{outcomeOf: outcomeOf{begin: begin, end: begin.Add(seconds * time.Second), cpu: seconds * time.Second}}
}

func TestDailyTableBeginsWithTheWidestGap(t *testing.T) {
	few := dailyRow{name: "few"}
	refused := errors.New("old up: exit status 2\nbastide: unknown flag: --add-on\nsee the help")
	var table strings.Builder
	printDaily(&table, []dailyResult{
		{row: few, scale: 1, measured: reading{run: took(1)}},
		{row: few, scale: 10, measured: reading{run: took(5)}},
		{row: dailyRow{name: "many", smaller: "few", ofSmaller: 10}, scale: 1, measured: reading{run: took(15)}},
		{row: dailyRow{name: "whole", ofBaseline: 0.5}, scale: 1, measured: reading{run: took(4)},
			baseline: &reading{run: took(4)}},
		{row: dailyRow{name: "alone", beside: "helm", ofBeside: 2, ofBaseline: 0.1}, scale: 1,
			measured: reading{run: took(6), beside: took(1)}, baseline: &reading{run: took(1), failure: refused}},
	})

	want := `small +alone .* helm +1.00 s +6.00 +3.00 +at most 2 times helm: MISSED
 +baseline +cannot run: unknown flag: --add-on
small +whole .* 2.00 +at most 0.5 times the baseline: MISSED
 +baseline +4.00 s .*
small +many .* 1.50 +at most 10 times the CPU of few: MISSED
10 times +few .* 0.50 +at most 10 times the small estate
small +few `
	if err := says(want)(table.String()); err != nil {
		t.Error(err)
	}
}

func TestChosenRowBringsTheRowOfItsGoal(t *testing.T) {
	rows, err := chooseRows(regexp.MustCompile("5000"))
	if err != nil || len(rows) != 2 || rows[0].name != rows[1].smaller {
		t.Errorf("%v, %v", rows, err)
	}
	if _, err := chooseRows(regexp.MustCompile("typo")); err == nil || !strings.Contains(err.Error(), "idle up") {
		t.Errorf("a pattern that matches nothing should list the rows: %v", err)
	}
}
