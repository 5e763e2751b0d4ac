package alert

import (
	"net/url"
	"regexp"
	"strings"
)

const (
	// discordLimit is the most characters that Discord accepts.
	discordLimit = 2000
	// chatLimit is the most characters that Slack recommends. JSON needs up to six bytes for each, which is within the
	// 28 KB of Teams and the 32,000 bytes of Google Chat.
	chatLimit = 4000
)

type slackBody struct {
	Text        string `json:"text"`
	Markup      bool   `json:"mrkdwn"`
	UnfurlLinks bool   `json:"unfurl_links"`
	UnfurlMedia bool   `json:"unfurl_media"`
}

var slackEntities = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

func forSlack(lines []string) slackBody {
	escape := func(text string) string { return slackEntities.Replace(withoutMentions(text)) }
	return slackBody{Text: strings.Join(fit(lines, chatLimit, escape), "\n")}
}

type discordBody struct {
	Content         string `json:"content"`
	AllowedMentions struct {
		Parse []string `json:"parse"`
	} `json:"allowed_mentions"`
}

func forDiscord(lines []string) discordBody {
	body := discordBody{Content: codeBlock(fit(lines, discordLimit, forCodeBlock))}
	body.AllowedMentions.Parse = []string{}
	return body
}

// withConfirmation makes Discord answer with an error if it does not save the message.
func withConfirmation(address url.URL) *url.URL {
	query := address.Query()
	query.Set("wait", "true")
	address.RawQuery = query.Encode()
	return &address
}

type googleChatBody struct {
	Text string `json:"text"`
}

func forGoogleChat(lines []string) googleChatBody {
	return googleChatBody{codeBlock(fit(lines, chatLimit, forCodeBlock))}
}

// codeBlock is for the chats that cannot switch markup off.
func codeBlock(lines []string) string { return "```\n" + strings.Join(lines, "\n") + "\n```" }

var (
	backquotes = regexp.MustCompile("``+")
	// tag finds the start of a mention or a named link, such as <users/all>, <at> and <https://example.org|name>.
	tag = regexp.MustCompile(`<([\w/])`)
)

func forCodeBlock(text string) string { return withoutTags(backquotes.ReplaceAllString(text, "`")) }

func withoutTags(text string) string { return tag.ReplaceAllString(withoutMentions(text), "< $1") }

type teamsBody struct {
	Type        string            `json:"type"`
	Attachments []teamsAttachment `json:"attachments"`
}

type teamsAttachment struct {
	ContentType string       `json:"contentType"`
	Content     adaptiveCard `json:"content"`
}

type adaptiveCard struct {
	Schema  string        `json:"$schema"`
	Type    string        `json:"type"`
	Version string        `json:"version"`
	Body    []cardElement `json:"body"`
}

type cardElement struct {
	Type    string        `json:"type"`
	Text    string        `json:"text,omitempty"`
	Inlines []cardElement `json:"inlines,omitempty"`
}

// forTeams puts each line into a TextRun, because a TextBlock would read it as Markdown.
func forTeams(lines []string) teamsBody {
	card := adaptiveCard{
		Schema: "http://adaptivecards.io/schemas/adaptive-card.json", Type: "AdaptiveCard", Version: "1.2",
	}
	for _, line := range fit(lines, chatLimit, withoutTags) {
		text := cardElement{Type: "TextRun", Text: line}
		card.Body = append(card.Body, cardElement{Type: "RichTextBlock", Inlines: []cardElement{text}})
	}
	return teamsBody{"message", []teamsAttachment{{"application/vnd.microsoft.card.adaptive", card}}}
}
