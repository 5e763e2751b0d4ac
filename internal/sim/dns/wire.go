package dns

import (
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// Reply answers a message with one question. It returns false if the name is in no zone of the region.
// Records of other types than A, AAAA, CNAME, NS and TXT are left out.
func (s *Server) Reply(query dnsmessage.Message) (dnsmessage.Message, bool) {
	if len(query.Questions) != 1 {
		return dnsmessage.Message{}, false
	}
	q := query.Questions[0]
	a := s.Resolve(q.Name.String(), strings.TrimPrefix(q.Type.String(), "Type"))
	m := dnsmessage.Message{Questions: query.Questions,
		Header: dnsmessage.Header{ID: query.ID, Response: true, Authoritative: true,
			RecursionDesired: query.RecursionDesired, RecursionAvailable: true}}
	if !a.Exists {
		m.RCode = dnsmessage.RCodeNameError
	}
	for _, r := range a.Records {
		name, err := dnsmessage.NewName(r.Name + ".")
		if body := r.body(); body != nil && err == nil {
			m.Answers = append(m.Answers, dnsmessage.Resource{Body: body,
				Header: dnsmessage.ResourceHeader{Name: name, Class: dnsmessage.ClassINET, TTL: uint32(r.TTL)}})
		}
	}
	return m, a.Ours
}

func (r Record) body() dnsmessage.ResourceBody {
	at, _ := netip.ParseAddr(r.Data)
	name, err := dnsmessage.NewName(r.Data)
	switch {
	case r.Type == "A" && at.Is4():
		return &dnsmessage.AResource{A: at.As4()}
	case r.Type == "AAAA" && at.Is6():
		return &dnsmessage.AAAAResource{AAAA: at.As16()}
	case r.Type == "CNAME" && err == nil:
		return &dnsmessage.CNAMEResource{CNAME: name}
	case r.Type == "NS" && err == nil:
		return &dnsmessage.NSResource{NS: name}
	case r.Type == "TXT":
		return &dnsmessage.TXTResource{TXT: []string{strings.Trim(r.Data, `"`)}}
	}
	return nil
}
