package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"bastide/internal/door/relay"
	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// belowDoor is the distance from the door's own port to that of the database, which is thus between 10000 and 19999.
const belowDoor = 10000

// OpenDatabase is what a client needs to reach the database through a door that stays.
type OpenDatabase struct {
	Address      string `json:"address"`
	Name         string `json:"name"`
	User         string `json:"user"`
	PasswordFile string `json:"passwordFile"` // in the format of .pgpass; it goes when the door closes
}

// listen takes the port that the user has chosen, or else the estate's.
func (d Database) listen(e *estate.Estate) (net.Listener, error) {
	at := fmt.Sprintf("127.0.0.1:%d", cmp.Or(d.Port, relay.Port(e.Scaleway.Project, e.Name)-belowDoor))
	what := "the tunnel to the database cannot listen at " + at

	l, err := net.Listen("tcp", at)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, outcome.Refuse(what, "the port is taken, perhaps by a door that is open already",
			"use that door, end the program that has the port, or choose another one with --database-port")
	case err != nil:
		return nil, outcome.Refuse(what, err.Error(), "choose another port with --database-port")
	}
	return l, nil
}

// listenForCommand takes any free port if the estate's is taken, because a command reads the port from PGPORT.
func (d Database) listenForCommand(e *estate.Estate) (net.Listener, error) {
	l, err := d.listen(e)
	if err != nil && d.Port == 0 {
		return relay.Listen(0)
	}
	return l, err
}

// stay leads a port to the database, and keeps the password in the door's folder until stop is called.
func (d Database) stay(
	ctx context.Context, t *target, l net.Listener, folder relay.Folder,
) (open *OpenDatabase, stop func(), err error) {
	login, err := d.readLogin(ctx, t)
	if err != nil {
		return nil, nil, err
	}

	address := l.Addr().String()
	port := address[strings.LastIndex(address, ":")+1:]
	escape := strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace
	entry := fmt.Sprintf("%s:*:%s:%s\n", address, escape(d.User), escape(login.Password))
	file, err := folder.Write("pgpass-"+port, []byte(entry))
	if err != nil {
		return nil, nil, outcome.Refuse("the password file was not written", err.Error(),
			"make "+string(folder)+" a folder of yours that you can write to")
	}

	disconnect := t.door.Forward(l, net.JoinHostPort(login.Host, login.Port))
	stop = func() {
		disconnect()
		_ = os.Remove(file)
	}
	return &OpenDatabase{Address: address, Name: d.Name, User: d.User, PasswordFile: file}, stop, nil
}
