package health

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	timeapi "github.com/siderolabs/talos/pkg/machinery/api/time"
	"github.com/siderolabs/talos/pkg/machinery/resources/network"
	timeres "github.com/siderolabs/talos/pkg/machinery/resources/time"
	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/poll"
	"bastide/internal/talos/reach"
)

// The parts of a node that QueryServers blames.
const (
	nameServers = "name servers"
	timeServers = "time servers"
)

// queryRounds is how often servers are tried, because a datagram can be lost.
const queryRounds = 3

// QueryServers makes a node use its name servers and time servers. Nothing else shows that they are wrong: Talos counts
// as synchronised until its next boot. The ailment is final if they fail, and not final if the node could not be asked.
func (c *Checker) QueryServers(ctx context.Context, n estate.Node, servers Servers) Ailment {
	last := untested(errors.New("no answer in time"))
	for round := 1; ; round++ {
		a := c.queryOnce(ctx, n, servers)
		if ctx.Err() != nil {
			return last
		}
		if a.Well() || round == queryRounds {
			return a
		}

		last = a
		c.Reach.Note(n.Name, a.String())
		if poll.Sleep(ctx, 3*c.Reach.Limits.MaxPoll) != nil { // time servers turn away a client that asks too often
			return last
		}
	}
}

func (c *Checker) queryOnce(ctx context.Context, n estate.Node, servers Servers) Ailment {
	s, err := c.Reach.Open(n)
	if err != nil {
		return untested(err)
	}
	defer s.Close()

	q := serverQuery{session: s, servers: servers}
	if a := q.testTime(ctx); !a.Well() || q.resolved {
		return a
	}
	return q.testNames(ctx)
}

func untested(err error) Ailment {
	return Ailment{Why: "its name servers and time servers could not be tested: " + err.Error()}
}

// serverQuery is one test of a node's servers.
type serverQuery struct {
	session  *reach.Session
	servers  Servers
	resolved bool // a name server has answered
}

// testTime passes if one time server answers, which is all that Talos needs. The node says which it has, because they
// can also come from DHCP.
func (q *serverQuery) testTime(ctx context.Context) Ailment {
	sync, err := reach.ResourceOf[*timeres.Status](ctx, q.session, timeres.StatusID)
	if err != nil {
		return untested(err)
	}
	if sync.TypedSpec().SyncDisabled { // by its configuration, or because it runs in a container
		return Ailment{}
	}
	used, err := reach.ResourceOf[*network.TimeServerStatus](ctx, q.session, network.TimeServerID)
	if err != nil {
		return untested(err)
	}

	// Talos's query is plain NTP, which a server for NTS need not answer.
	secure := used.TypedSpec().UseNTS
	part, why := nameServers, ""
	for _, server := range used.TypedSpec().NTPServers {
		if _, _, err := net.SplitHostPort(server); err == nil && !secure { // the query alone would accept it
			part = timeServers
			why = outcome.And(why, q.session.CleanText(server)+" has a port, so Talos cannot use it")
			continue
		}

		failure, err := q.ask(ctx, server)
		switch {
		case err != nil:
			return untested(err)
		case failure == "", secure && !failure.inLookup():
			return Ailment{}
		case !failure.ofNameServer():
			part = timeServers
		}
		why = outcome.And(why, string(failure))
	}
	if why == "" {
		return untested(errors.New("it lists no time server"))
	}
	return Ailment{Part: part, Why: "it cannot get the time, for which its next boot would wait: " + why, Final: true}
}

// testNames passes if a name server answers for a host that the node needs. It asks for no other name, because an
// internal name server may refuse that. Talos has no call that only resolves, so it asks that host for the time.
func (q *serverQuery) testNames(ctx context.Context) Ailment {
	why := ""
	for _, host := range slices.Compact(slices.Clone(q.servers.sources)) {
		if !q.servers.needsNameServer(host) {
			continue
		}

		failure, err := q.ask(ctx, host)
		if err != nil {
			return untested(err)
		}
		if q.resolved {
			return Ailment{}
		}
		why = outcome.And(why, failure.lookup())
	}
	if why == "" {
		return Ailment{}
	}
	return Ailment{Part: nameServers, Why: "it cannot resolve the host from which it pulls images: " + why, Final: true}
}

// ask makes the node query one time server. The error says that the node itself gave no answer.
func (q *serverQuery) ask(ctx context.Context, server string) (queryFailure, error) {
	ctx, cancel := context.WithTimeout(ctx, q.session.Limits.Send) // a silent name server takes longer than a read may
	defer cancel()

	var failure queryFailure
	_, err := timeapi.NewTimeServiceClient(q.session.Conn).TimeCheck(ctx, &timeapi.TimeRequest{Server: server})
	if err = q.session.Clean(err); err != nil {
		failure = queryFailure(err.Error())
		if reach.Code(err) != codes.Unknown || !failure.ofQuery() {
			return "", err
		}
	}

	if q.servers.needsNameServer(server) && !failure.ofNameServer() {
		q.resolved = true
	}
	return failure, nil
}

// queryFailure is Talos's text for a query that failed.
type queryFailure string

func (f queryFailure) ofQuery() bool {
	return strings.Contains(string(f), "error querying ") || strings.Contains(string(f), "error validating ")
}

// lookup returns the part that comes from Go's resolver, if there is one.
func (f queryFailure) lookup() string {
	if _, rest, found := strings.Cut(string(f), ": lookup "); found {
		return "lookup " + rest
	}
	return ""
}

func (f queryFailure) inLookup() bool { return f.lookup() != "" }

// ofNameServer says that no name server answered. That a name does not exist is an answer.
func (f queryFailure) ofNameServer() bool {
	return f.inLookup() && !strings.HasSuffix(string(f), "no such host")
}
