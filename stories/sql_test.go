package stories

import (
	"bufio"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"

	"github.com/jackc/pgx/v5/pgconn"
)

// sql is a program of the scripts. Behind a door, it logs in with the variables of psql, and prints the first column.
func sql(statements string) int {
	if err := printRows(context.Background(), statements); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func printRows(ctx context.Context, statements string) error {
	config, err := pgconn.ParseConfig("sslmode=require")
	if err != nil {
		return err
	}
	config.DialFunc = throughDoor
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	results, err := conn.Exec(ctx, statements).ReadAll()
	for _, result := range results {
		for _, row := range result.Rows {
			fmt.Printf("%s\n", row[0])
		}
	}
	return errors.Join(err, conn.Close(ctx))
}

func throughDoor(ctx context.Context, network, address string) (net.Conn, error) {
	proxy, err := url.Parse(os.Getenv("HTTPS_PROXY"))
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, proxy.Host)
	if err != nil {
		return nil, err
	}
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address,
		Header: http.Header{"Proxy-Authorization": {"Basic " + base64.StdEncoding.EncodeToString([]byte(proxy.User.String()))}}}
	if err := req.Write(conn); err != nil {
		return nil, err
	}
	res, err := http.ReadResponse(bufio.NewReader(conn), req) //nolint:bodyclose // the body is the tunnel
	if err == nil && res.StatusCode != http.StatusOK {
		err = errors.New("the door answers " + res.Status)
	}
	return conn, err
}
