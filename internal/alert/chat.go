package alert

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf16"
)

// Chat is the service behind a webhook. Without one, a webhook gets a Message.
type Chat string

// The chats, named as in the file.
const (
	Slack      Chat = "slack"
	Discord    Chat = "discord"
	Teams      Chat = "teams"
	GoogleChat Chat = "google-chat"
)

// tell sends one message about alerts, in the form that the webhook takes.
func (r Round) tell(ctx context.Context, to receiver, source, status string, all []Alert) error {
	lines := r.lines(status, all)
	switch to.chat {
	case Slack:
		return post(ctx, to, forSlack(lines))
	case Discord:
		to.url = withConfirmation(*to.url)
		return post(ctx, to, forDiscord(lines))
	case Teams:
		return post(ctx, to, forTeams(lines))
	case GoogleChat:
		return post(ctx, to, forGoogleChat(lines))
	}
	return post(ctx, to, r.message(source, status, all))
}

// fit escapes the first lines that fit into so many characters, and counts the others. It leaves room for a code block
// around them. It cuts a line only if that is too long on its own, so that commands stay whole.
func fit(lines []string, limit int, escape func(string) string) (shown []string) {
	room := limit - len(codeBlock([]string{"", more(len(lines))}))
	for i, line := range lines {
		line = oneLine.Replace(line)
		text := escape(line)
		if i == maxLines || (i > 0 && length(text) > room) {
			return append(shown, more(len(lines)-i))
		}
		for rest := []rune(line); length(text) > room; {
			rest = rest[:len(rest)*9/10]
			text = escape(string(rest)) + "…"
		}
		shown = append(shown, text)
		room -= length(text) + 1
	}
	return shown
}

// oneLine keeps a text from looking like a further alert.
var oneLine = strings.NewReplacer("\n", " ", "\r", " ")

func more(alerts int) string { return fmt.Sprintf("and %d more", alerts) }

// length counts as JavaScript does, which is never less than the number of characters.
func length(text string) int { return len(utf16.Encode([]rune(text))) }
