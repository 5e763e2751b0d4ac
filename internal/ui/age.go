package ui

import (
	"fmt"
	"time"
)

// Age is how long ago something was, in its two largest units.
func Age(at time.Time) string {
	d := time.Since(at).Round(time.Minute)
	days := int(d.Hours()) / 24
	hours := int(d.Hours()) % 24
	switch {
	case days > 0:
		return fmt.Sprintf("%dd%dh", days, hours)
	case hours > 0:
		return fmt.Sprintf("%dh%dm", hours, int(d.Minutes())%60)
	}
	return fmt.Sprintf("%dm", max(0, int(d.Minutes())))
}

// AgeInSentence is Age for a sentence, in which "0m old" would be hard to read.
func AgeInSentence(at time.Time) string {
	if d := time.Since(at); d < time.Hour {
		return fmt.Sprintf("less than %d min", max(0, int(d.Minutes()))+1)
	}
	return Age(at)
}
