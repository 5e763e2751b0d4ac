package upgrade

import (
	"context"
	"time"

	"bastide/internal/command/maintain/news"
	"bastide/internal/image/factory"
)

// tellAvailable names the releases that are newer than the file's versions.
func (u *upgrade) tellAvailable(ctx context.Context) {
	c := u.env.Config()
	sources := factory.Options{LookupEnv: c.LookupEnv, UserAgent: c.UserAgent}
	releases := new(news.Source).Ask(ctx, u.env.Estate, sources, time.Now())()

	for _, line := range news.Available(u.env.Estate, releases) {
		u.User.Notice(line)
	}
}
