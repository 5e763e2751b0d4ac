package alert_test

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
)

func inEachChat(t *testing.T, test func(t *testing.T, to []alert.Receiver, shown chan string)) {
	for _, chat := range estate.Chats {
		t.Run(chat, func(t *testing.T) {
			to, shown := mockChat(t, alert.Chat(chat))
			test(t, to, shown)
		})
	}
}

func shows(t *testing.T, shown chan string, want string) string {
	t.Helper()
	if len(shown) == 0 {
		t.Fatalf("no message, want %q", want)
	}
	text := <-shown
	if !strings.Contains(text, want) {
		t.Errorf("the message is %q, want %q", text, want)
	}
	return text
}

func TestAChatShowsAProblemAndItsEnd(t *testing.T) {
	inEachChat(t, func(t *testing.T, to []alert.Receiver, shown chan string) {
		sender := hurried()
		for _, r := range []alert.Round{found(node), found(node), found()} {
			if err := sender.Send(t.Context(), r, to)[0].Err; err != nil {
				t.Fatal(err)
			}
		}
		sender.Test(t.Context(), found(), problem.Critical, to)
		shows(t, shown, "[warning] staging: w-1 is ill; run `bastide up x`")
		shows(t, shown, "[resolved] staging: w-1 (node-down)")
		shows(t, shown, "[critical] staging: this is a test")
		shows(t, shown, "[resolved] staging: the test")
	})
}

func TestEachTextFitsAChatAndStaysText(t *testing.T) {
	const markup = "```` *b* <!here> @everyone <<users/all> <at>x</at> <https://example.org|a>\n"
	inEachChat(t, func(t *testing.T, to []alert.Receiver, shown chan string) {
		for _, text := range []string{"a", "&", "\x01", "😀", markup} {
			for _, times := range []int{1, 200, 440, 9000} {
				var all []alert.Alert
				for i := range 12 {
					a := alertOf("node-down", fmt.Sprint(i), problem.Warning)
					a.Advice = strings.Repeat(text, times)
					all = append(all, a)
				}
				all[11].Severity = problem.Critical
				hurried().Send(t.Context(), found(all...), to)
				message := shows(t, shown, "[critical] staging: 11 is ill")
				if rest := fmt.Sprintf("and %d more", len(all)-strings.Count(message, "is ill")); !strings.Contains(message, rest) {
					t.Errorf("%q lacks %q", message, rest)
				}
			}
		}
	})
}

// Teams accepts the default body, and shows nothing.
func TestAChatHearsOfOpenProblemsOnceTheFileNamesIt(t *testing.T) {
	inEachChat(t, func(t *testing.T, to []alert.Receiver, shown chan string) {
		b := &bucket{}
		hurried().Send(t.Context(), found(node), hook(to[0].URL), b)
		if len(shown) > 0 {
			t.Fatal("the mock takes the default body")
		}
		hurried().Send(t.Context(), found(node), to, b)
		shows(t, shown, "w-1 is ill")
	})
}
