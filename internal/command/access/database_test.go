package access

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
)

func TestADatabaseGetsTheUserWithTheMostRights(t *testing.T) {
	e := &estate.Estate{}
	e.Services.Postgres = &estate.Postgres{Databases: []string{"app", "closed"}, Users: []estate.DatabaseUser{
		{Name: "report", Privileges: map[string]string{"app": "readonly"}}, {Name: "owner", Privileges: map[string]string{"app": "all"}}}}
	for asked, want := range map[Database]string{
		{Name: "app"}:                    "as owner",
		{Name: "app", User: "report"}:    "as report",
		{Name: "scratch", User: "owner"}: "as owner",
		{Name: "ap"}:                     `no database "ap"`,
		{Name: "app", User: "x"}:         `no database user "x"`,
		{Name: "closed"}:                 "no user may use",
	} {
		d, err := asked.resolve(e)
		got := "as " + d.User
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%v: %s", asked, got)
		}
	}
}

func TestADatabaseIsClosedToAReader(t *testing.T) {
	s := checkout(t, time.Now(), "https://172.16.0.3:6443", false)
	_, err := Enter(t.Context(), s, Database{Name: "app"}, []string{"true"}, nil, nil, nil)
	if err == nil || !strings.Contains(err.Error(), "only for admins") {
		t.Error(err)
	}
}
