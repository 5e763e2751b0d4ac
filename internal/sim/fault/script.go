// Package fault is the fault script of the simulated region: what is to go
// wrong, where and when. A script is YAML (or JSON, which is YAML too), decoded
// strictly, and counts calls rather than time or chance, so that a run with a
// script repeats exactly.
//
//	http:
//	  - {method: POST, path: /vpc/v2/regions/*/vpcs, nth: 1, status: 503, body: {message: internal error}}
//	  - {method: mutating, path: /**, per: request, nth: 1, applyThenDrop: true}
//	  - {method: GET, path: "~/servers$", shortPage: 1}
//	rpc:
//	  - {node: staging-cp-1, rpc: ApplyConfiguration, nth: 1, dropReply: true}
//	events:
//	  - {node: staging-cp-2, event: power-loss}
//	  - {node: staging-cp-3, event: reboot, on: {rpc: Bootstrap, node: staging-cp-1, nth: 1, when: after}}
//	permissions:
//	  - {deny: [SecretManagerSecretAccess, iam], count: 3}
//	kill:
//	  - {nth: 7, pid: 4242, when: after}
//	store:
//	  conditionsIgnored: true
package fault

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"
)

// Script is a whole fault script.
type Script struct {
	HTTP        []HTTPRule       `yaml:"http" json:"http,omitempty"`
	RPC         []RPCRule        `yaml:"rpc" json:"rpc,omitempty"`
	Events      []EventRule      `yaml:"events" json:"events,omitempty"`
	Permissions []PermissionRule `yaml:"permissions" json:"permissions,omitempty"`
	Kill        []KillRule       `yaml:"kill" json:"kill,omitempty"`
	Store       Store            `yaml:"store" json:"store,omitzero"`
	Factory     Factory          `yaml:"factory" json:"factory,omitzero"`
	Instance    Instance         `yaml:"instance" json:"instance,omitzero"`
	Metal       Metal            `yaml:"metal" json:"metal,omitzero"`
	Disprove    []Belief         `yaml:"disprove" json:"disprove,omitempty"`
	Account     Account          `yaml:"account" json:"account,omitzero"`
	Bastion     Bastion          `yaml:"bastion" json:"bastion,omitzero"`
}

// Factory makes the Image Factory one without a storage behind it.
type Factory struct {
	// Direct answers GET itself and whole, without ranges and ETags.
	Direct bool `yaml:"direct" json:"direct,omitempty"`
	// Version is in all images, whatever is asked for.
	Version string `yaml:"version" json:"version,omitempty"`
}

// Store makes object storage behave like a weaker S3-compatible store.
type Store struct {
	// ConditionsIgnored lets every conditional write succeed, as in stores that do not
	// know the headers.
	ConditionsIgnored bool `yaml:"conditionsIgnored" json:"conditionsIgnored,omitempty"`
	// RejectChecksumHeaders answers 400 to x-amz-checksum-*,
	// x-amz-sdk-checksum-algorithm, x-amz-trailer and STREAMING-*-TRAILER bodies.
	RejectChecksumHeaders bool `yaml:"rejectChecksumHeaders" json:"rejectChecksumHeaders,omitempty"`
	// IfMatch is the form of ETag that If-Match accepts in a write: quoted, bare or none.
	// Empty accepts both.
	IfMatch string `yaml:"ifMatch" json:"ifMatch,omitempty"`
}

// When selects calls, counted from 1: the nth, or count of them from a number on. Without
// any of these a rule applies to every matching call. Nth and from exclude each other.
type When struct {
	Nth   int `yaml:"nth" json:"nth,omitempty"`
	From  int `yaml:"from" json:"from,omitempty"`
	Count int `yaml:"count" json:"count,omitempty"`
}

// HTTPRule applies to calls of the Scaleway API and of object storage, whose path is
// always /bucket/key. It can combine effects, such as delay and status. If two rules match
// a call, the first one applies.
type HTTPRule struct {
	Name string `yaml:"name" json:"name,omitempty"`
	// Method is one, several joined by "|", "mutating" for all but GET and
	// HEAD, or empty for any.
	Method string `yaml:"method" json:"method,omitempty"`
	// Path is a glob (* within a segment, ** across segments) for the whole
	// path or, after a "~", a regular expression for any part of it.
	Path string `yaml:"path" json:"path"`
	// Query has globs for query fields that have to exist.
	Query map[string]string `yaml:"query" json:"query,omitempty"`
	// Per "path" counts every method and path separately, "request" also every body. Empty
	// counts all matching calls together.
	Per  string `yaml:"per" json:"per,omitempty"`
	When `yaml:",inline"`

	// Status is the answer, and nothing changes. Body can be a string or any value, which
	// is sent as JSON.
	Status  int               `yaml:"status" json:"status,omitempty"`
	Body    any               `yaml:"body" json:"body,omitempty"`
	Headers map[string]string `yaml:"headers" json:"headers,omitempty"`
	// Delay, in the region's time, comes before anything else.
	Delay Duration `yaml:"delay" json:"delay,omitempty"`
	// Hang never answers and changes nothing. Drop closes the connection before the
	// change, ApplyThenDrop after it.
	Hang          bool `yaml:"hang" json:"hang,omitempty"`
	Drop          bool `yaml:"drop" json:"drop,omitempty"`
	ApplyThenDrop bool `yaml:"applyThenDrop" json:"applyThenDrop,omitempty"`
	// CutAfter closes the connection after so many bytes of the request's body, and
	// nothing changes. Shorter bodies pass.
	CutAfter int64 `yaml:"cutAfter" json:"cutAfter,omitempty"`
	// Truncate sends only so much of the body, with the full length in the header.
	Truncate Length `yaml:"truncate" json:"truncate,omitempty"`
	// ShortPage removes so many items from the end of a list. Its total stays.
	ShortPage int `yaml:"shortPage" json:"shortPage,omitempty"`
	// Stale answers reads with the region's state so long ago, in its time.
	Stale Duration `yaml:"stale" json:"stale,omitempty"`
}

// RPCRule applies to calls of a node's Talos API.
type RPCRule struct {
	Name string `yaml:"name" json:"name,omitempty"`
	// Node is a glob for the machine's name; empty for any.
	Node string `yaml:"node" json:"node,omitempty"`
	// RPC is a glob for the method, with or without its service, such as
	// Bootstrap or /machine.MachineService/Bootstrap.
	RPC  string `yaml:"rpc" json:"rpc"`
	When `yaml:",inline"`

	// Code answers with a gRPC code by name, such as Unavailable, and the call does
	// nothing.
	Code    string   `yaml:"code" json:"code,omitempty"`
	Message string   `yaml:"message" json:"message,omitempty"`
	Delay   Duration `yaml:"delay" json:"delay,omitempty"`
	// DropReply closes the connection after the call's effect.
	DropReply bool `yaml:"dropReply" json:"dropReply,omitempty"`
}

// PermissionRule refuses calls as if the key lacked a right. When counts the calls that
// need one of the rights.
type PermissionRule struct {
	Name string `yaml:"name" json:"name,omitempty"`
	// Deny names products (iam), products with an action (lb:write) and IAM's
	// permission sets (SecretManagerSecretAccess), which are checked when the
	// script is loaded into a region.
	Deny []string `yaml:"deny" json:"deny"`
	When `yaml:",inline"`
}

// KillRule kills a process with SIGKILL at the nth call of the script that changes
// something, before or after the call's effect.
type KillRule struct {
	// Path, in the form of an HTTP rule's, counts only calls to matching paths;
	// those of nodes are /talos/NODE/METHOD. Empty counts all.
	Path string `yaml:"path" json:"path,omitempty"`
	Nth  int    `yaml:"nth" json:"nth"`
	PID  int    `yaml:"pid" json:"pid"`
	When string `yaml:"when" json:"when,omitempty"` // before (default) or after
	// Method counts only calls with that HTTP method, or RPC for those of nodes.
	Method string `yaml:"method" json:"method,omitempty"`
}

// Duration is written as 2s or 150ms.
type Duration time.Duration

// UnmarshalYAML reads a duration.
func (d *Duration) UnmarshalYAML(n *yaml.Node) error {
	var s string
	if err := n.Decode(&s); err != nil {
		return err
	}
	v, err := time.ParseDuration(s)
	if err != nil {
		return fmt.Errorf("line %d: %q is no duration such as 2s", n.Line, s)
	}
	*d = Duration(v)
	return nil
}

// MarshalText writes a duration.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// Length is a number of bytes or, below zero, a percentage of the whole: 60% is -60.
type Length int

// Of is the number of bytes for a whole of some bytes.
func (l Length) Of(whole int64) int64 {
	if l < 0 {
		return whole * int64(-l) / 100
	}
	return int64(l)
}

// UnmarshalYAML reads 200 or 60%.
func (l *Length) UnmarshalYAML(n *yaml.Node) error {
	number, share := strings.CutSuffix(n.Value, "%")
	v, err := strconv.Atoi(number)
	if err != nil || v < 0 || share && v > 99 {
		return fmt.Errorf("line %d: %q is neither a number of bytes nor a share such as 60%%", n.Line, n.Value)
	}
	if *l = Length(v); share {
		*l = -*l
	}
	return nil
}

// MarshalText writes a length.
func (l Length) MarshalText() ([]byte, error) {
	if l < 0 {
		return fmt.Appendf(nil, "%d%%", -l), nil
	}
	return strconv.AppendInt(nil, int64(l), 10), nil
}

// Parse reads a script. Unknown keys and wrong values are errors that name the
// line or the rule.
func Parse(text []byte) (Script, error) {
	var s Script
	if strings.TrimSpace(string(text)) == "" {
		return s, nil
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&s); err != nil && !errors.Is(err, io.EOF) {
		return Script{}, fmt.Errorf("fault script: %w", err)
	}
	if err := d.Decode(new(any)); !errors.Is(err, io.EOF) {
		return Script{}, errors.New("fault script: it holds more than one document, and only the first would act")
	}
	if err := s.check(); err != nil {
		return Script{}, fmt.Errorf("fault script: %w", err)
	}
	return s, nil
}

func (s Script) check() error {
	for i, r := range s.HTTP {
		if err := r.check(); err != nil {
			return fmt.Errorf("http rule %d: %w", i+1, err)
		}
	}
	for i, r := range s.RPC {
		if err := r.check(); err != nil {
			return fmt.Errorf("rpc rule %d: %w", i+1, err)
		}
	}
	for i, e := range s.Events {
		if err := e.check(); err != nil {
			return fmt.Errorf("event %d: %w", i+1, err)
		}
	}
	for i, p := range s.Permissions {
		if len(p.Deny) == 0 {
			return fmt.Errorf("permission rule %d: deny is empty, and the rule does nothing", i+1)
		}
		if err := p.When.check(); err != nil {
			return fmt.Errorf("permission rule %d: %w", i+1, err)
		}
	}
	if f := s.Store.IfMatch; f != "" && f != "quoted" && f != "bare" && f != "none" {
		return fmt.Errorf("store: ifMatch is %q, neither quoted, bare nor none", f)
	}
	if err := checkBeliefs(s.Disprove); err != nil {
		return fmt.Errorf("disprove: %w", err)
	}
	if err := s.Account.check(); err != nil {
		return fmt.Errorf("account: %w", err)
	}
	if err := s.Bastion.check(); err != nil {
		return fmt.Errorf("bastion: %w", err)
	}
	if err := s.Instance.Check(); err != nil {
		return fmt.Errorf("instance: %w", err)
	}
	if err := s.Metal.check(); err != nil {
		return fmt.Errorf("metal: %w", err)
	}
	for i, k := range s.Kill {
		if k.Nth < 1 || k.PID < 2 {
			return fmt.Errorf("kill rule %d: nth must be 1 or more and pid a process id", i+1)
		}
		if _, err := compile(k.Path); k.Path != "" && err != nil {
			return fmt.Errorf("kill rule %d: %w", i+1, err)
		}
		if k.When != "" && k.When != "before" && k.When != "after" {
			return fmt.Errorf("kill rule %d: when is %q, neither before nor after", i+1, k.When)
		}
	}
	return nil
}

func (w When) check() error {
	if w.Nth < 0 || w.From < 0 || w.Count < 0 {
		return fmt.Errorf("nth, from and count are counted from 1")
	}
	if w.Nth > 0 && (w.From > 0 || w.Count > 0) {
		return fmt.Errorf("nth excludes from and count")
	}
	return nil
}

// hits says whether a rule applies to the nth matching call.
func (w When) hits(n int) bool {
	if w.Nth > 0 {
		return n == w.Nth
	}
	from := max(w.From, 1)
	return n >= from && (w.Count == 0 || n < from+w.Count)
}

func (r HTTPRule) check() error {
	if r.Path == "" {
		return fmt.Errorf("path is missing; /** means every path")
	}
	if _, err := compile(r.Path); err != nil {
		return err
	}
	if r.Per != "" && r.Per != "path" && r.Per != "request" {
		return fmt.Errorf("per is %q, neither path nor request", r.Per)
	}
	if r.Status != 0 && (r.Status < 100 || r.Status > 599) {
		return fmt.Errorf("status %d is no HTTP status", r.Status)
	}
	if r.CutAfter < 0 || r.ShortPage < 0 || r.Delay < 0 || r.Stale < 0 {
		return fmt.Errorf("cutAfter, shortPage, delay and stale cannot be negative")
	}
	ends := 0
	for _, b := range []bool{r.Status != 0, r.Hang, r.Drop, r.ApplyThenDrop, r.CutAfter > 0} {
		if b {
			ends++
		}
	}
	if ends > 1 {
		return fmt.Errorf("status, hang, drop, applyThenDrop and cutAfter exclude each other")
	}
	if ends == 0 && r.Delay == 0 && r.Truncate == 0 && r.ShortPage == 0 && r.Stale == 0 {
		return fmt.Errorf("the rule does nothing: give it a status, delay, hang, drop, applyThenDrop, cutAfter, truncate, shortPage or stale")
	}
	return r.When.check()
}

func (r RPCRule) check() error {
	if r.RPC == "" {
		return fmt.Errorf("rpc is missing; * means every method")
	}
	if r.Code == "" && r.Delay == 0 && !r.DropReply {
		return fmt.Errorf("the rule does nothing: give it a code, delay or dropReply")
	}
	if r.Code != "" && r.DropReply {
		return fmt.Errorf("code and dropReply exclude each other")
	}
	if r.Code != "" && !knownCode(r.Code) {
		return fmt.Errorf("code %q is no gRPC code such as Unavailable", r.Code)
	}
	return r.When.check()
}
