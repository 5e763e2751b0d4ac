package e2e

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"

	"bastide/internal/door/postgres"
	"bastide/internal/rehearsal"
)

// sql is a program of the scripts. Behind a door, it logs in with the variables of psql, and prints the first column.
func sql(statements string) int {
	login := postgres.Login{Address: net.JoinHostPort(os.Getenv("PGHOST"), cmp.Or(os.Getenv("PGPORT"), "5432")),
		Database: os.Getenv("PGDATABASE"), User: os.Getenv("PGUSER"), Password: os.Getenv("PGPASSWORD"),
		Dial: rehearsal.DoorProxy(os.Getenv("HTTPS_PROXY")).Dial}
	column, err := login.Run(context.Background(), statements)
	for _, value := range column {
		fmt.Println(value)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
