package access

import (
	"net"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestOnlyACommandAvoidsATakenDatabasePort(t *testing.T) {
	e := &estate.Estate{Name: t.TempDir()}
	first, err := Database{}.listenForCommand(e)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = first.Close() }()

	if _, err := (Database{}).listen(e); err == nil || !strings.Contains(err.Error(), "the port is taken") {
		t.Errorf("a door that stays: %v", err)
	}

	second, err := Database{}.listenForCommand(e)
	if err != nil {
		t.Fatalf("a second command: %v", err)
	}
	_ = second.Close()

	chosen := Database{Port: uint16(first.Addr().(*net.TCPAddr).Port)}
	if _, err := chosen.listenForCommand(e); err == nil || !strings.Contains(err.Error(), "the port is taken") {
		t.Errorf("a command with a chosen port: %v", err)
	}
}
