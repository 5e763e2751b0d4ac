package alert_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"bastide/internal/alert"
)

// chatRules return the text that a chat shows for a body. They fail for what the chat refuses, and for what it would
// take for markup or a mention.
var chatRules = map[alert.Chat]func(body []byte) (string, error){
	alert.Slack: slackShows, alert.Discord: discordShows, alert.Teams: teamsShows, alert.GoogleChat: googleChatShows,
}

// mockChat returns a receiver, and the messages that its channel shows.
func mockChat(t *testing.T, chat alert.Chat) ([]alert.Receiver, chan string) {
	shown := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		query := r.URL.Query()
		if err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" || query.Get("token") != "a=" {
			t.Errorf("%s %s with %v: %v", r.Method, r.URL, r.Header, err)
		}
		text, err := chatRules[chat](body)
		if chat == alert.Discord && query.Get("wait") != "true" {
			err = errors.New("a message that is not saved would return no error")
		}
		if err == nil {
			shown <- text
		} else {
			t.Logf("%v: %.300s", err, body)
		}
		switch {
		case chat == alert.Teams: // a workflow answers before it reads the body
			w.WriteHeader(http.StatusAccepted)
		case err != nil:
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	t.Cleanup(server.Close)
	return []alert.Receiver{{Kind: alert.Webhook, URL: server.URL + "?token=a%3D", Chat: chat}}, shown
}

func strictly(body []byte) *json.Decoder {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	return d
}

func must(holds bool, otherwise string) error {
	if holds {
		return nil
	}
	return errors.New(otherwise)
}

func within(text string, most int) error {
	return must(text != "" && len(utf16.Encode([]rune(text))) <= most, "the text is empty or too long")
}

func inCodeBlock(text string) error {
	return must(strings.HasPrefix(text, "```\n") && strings.HasSuffix(text, "\n```") && strings.Count(text, "```") == 2, "markup is on")
}

func slackShows(body []byte) (string, error) {
	m := struct {
		Text   string
		Mrkdwn bool
	}{Mrkdwn: true}
	err := json.Unmarshal(body, &m)
	return html.UnescapeString(m.Text),
		errors.Join(err, within(m.Text, 4000), must(!m.Mrkdwn, "markup is on"), must(!strings.ContainsAny(m.Text, "<>"), "a bracket is not escaped"))
}

func discordShows(body []byte) (string, error) {
	var m struct {
		Content string
		Allowed struct{ Parse json.RawMessage } `json:"allowed_mentions"`
	}
	err := json.Unmarshal(body, &m)
	return m.Content, errors.Join(err, within(m.Content, 2000), inCodeBlock(m.Content), must(string(m.Allowed.Parse) == "[]", "mentions are on"))
}

var googleTag = regexp.MustCompile(`<(users/|https?:)`)

func googleChatShows(body []byte) (string, error) {
	var m struct{ Text string }
	err := strictly(body).Decode(&m)
	return m.Text,
		errors.Join(err, must(len(body) <= 32000, "too large"), inCodeBlock(m.Text), must(!googleTag.MatchString(m.Text), "a mention or a link"))
}

func teamsShows(body []byte) (text string, err error) {
	var m struct {
		Type        string
		Attachments []struct {
			ContentType string
			Content     struct {
				Schema        string `json:"$schema"`
				Type, Version string
				Body          []struct {
					Type    string
					Inlines []struct{ Type, Text string }
				}
			}
		}
	}
	if err := strictly(body).Decode(&m); err != nil || m.Type != "message" || len(m.Attachments) != 1 {
		return "", errors.Join(err, errors.New("no message with a card"))
	}
	card := m.Attachments[0].Content
	for _, block := range card.Body {
		for _, run := range block.Inlines {
			err = errors.Join(err, must(block.Type == "RichTextBlock" && run.Type == "TextRun", "markup is on"))
			text += run.Text + "\n"
		}
	}
	adaptive := m.Attachments[0].ContentType == "application/vnd.microsoft.card.adaptive" && card.Type == "AdaptiveCard" && card.Version >= "1.2"
	return text, errors.Join(err, must(adaptive, "no Adaptive Card"), must(len(body) <= 28000, "too large"),
		must(!strings.Contains(text, "<at>"), "a mention"))
}
