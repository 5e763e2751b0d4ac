//go:build linux

package metal

import (
	"encoding/binary"
	"io"
	"net"

	"golang.org/x/net/dns/dnsmessage"
)

// resolve answers a question of DNS; nil for anything else. Names outside the account's zones all lead to the
// region's internet.
func (o *outside) resolve(question []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(question) != nil || len(m.Questions) != 1 {
		return nil
	}
	var reply dnsmessage.Message
	var ours bool
	if o.names != nil {
		reply, ours = o.names.Reply(m)
	}
	if !ours {
		q := m.Questions[0]
		reply = dnsmessage.Message{Header: dnsmessage.Header{ID: m.ID, Response: true, RecursionDesired: true},
			Questions: m.Questions}
		if q.Type == dnsmessage.TypeA {
			reply.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type,
				Class: q.Class, TTL: 60},
				Body: &dnsmessage.AResource{A: [4]byte(net.ParseIP(internet[0]).To4())}}}
		}
	}
	reply.RecursionAvailable = true
	out, _ := reply.Pack() // the caller asks again
	return out
}

// answer is a name server for UDP.
func (o *outside) answer(c net.PacketConn) {
	for {
		buf := make([]byte, 1500)
		n, from, err := c.ReadFrom(buf)
		if err != nil {
			return
		}
		go func() { // a health check can delay an answer
			if out := o.resolve(buf[:n]); out != nil {
				_, _ = c.WriteTo(out, from)
			}
		}()
	}
}

// answerStream is a name server for one question by TCP.
func (o *outside) answerStream(c net.Conn) {
	defer func() { _ = c.Close() }()
	var size uint16
	if binary.Read(c, binary.BigEndian, &size) != nil {
		return
	}
	question := make([]byte, size)
	if _, err := io.ReadFull(c, question); err == nil {
		out := o.resolve(question)
		_, _ = c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(out))), out...))
	}
}
