package api

import (
	"slices"
	"strings"
	"time"
)

const metalOptionTurns = 2 * time.Second

func viewServerOption(o metalServerOption) doc {
	r, _ := findRow(metalCatalogue().options, "id", o.ID)
	d := viewMetalOption(r)
	d["status"], d["expires_at"] = "option_status_"+o.Status, nil
	if o.Expires != nil {
		d["expires_at"] = o.Expires.Format(time.RFC3339)
	}
	return d
}

// enable adds an option that the server's offer has.
func (s *metalServer) enable(id string, expires *time.Time) error {
	r, ok := findRow(metalCatalogue().options, "id", id)
	if !ok || !slices.ContainsFunc(split(s.offer().row["options"]), func(o string) bool { return strings.HasPrefix(o, r["key"]+"=") }) {
		return invalid("option_id", "constraint", "option "+id+" does not exist for "+s.offer().Name)
	}
	if slices.ContainsFunc(s.Options, func(o metalServerOption) bool { return o.ID == id }) {
		return conflict("option is already enabled")
	}
	if r["kind"] == "public_bandwidth" && slices.ContainsFunc(s.Options, isBandwidth) {
		// a guess: the provider removes options first
		return conflict("another option for public bandwidth is enabled")
	}
	s.Options = append(s.Options, metalServerOption{ID: id, Status: "enabling", Expires: expires})
	return nil
}

func isBandwidth(o metalServerOption) bool {
	r, _ := findRow(metalCatalogue().options, "id", o.ID)
	return r["kind"] == "public_bandwidth"
}

// optionsSettle ends what happens to a server's options. Each enabled one is also a tag of
// the server.
func (s *metalServer) optionsSettle() {
	var kept []metalServerOption
	for _, o := range s.Options {
		r, _ := findRow(metalCatalogue().options, "id", o.ID)
		tag := strings.ReplaceAll(r["name"], " ", "")
		s.Tags = slices.DeleteFunc(slices.Clone(s.Tags), func(t string) bool { return t == tag })
		if o.Status != "disabling" {
			o.Status, s.Tags = "enable", append(s.Tags, tag)
			kept = append(kept, o)
		}
	}
	s.Options = kept
}

func addMetalOption(c *call, s *metalServer) error {
	var in struct {
		Expires *time.Time `json:"expires_at"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	if err := s.delivered(); err != nil {
		return err
	}
	if err := s.enable(c.path("option"), in.Expires); err != nil {
		return err
	}
	c.settleOptions(s)
	return nil
}

func deleteMetalOption(c *call, s *metalServer) error {
	i := slices.IndexFunc(s.Options, func(o metalServerOption) bool { return o.ID == c.path("option") })
	if i < 0 {
		return metalNotFound()
	}
	s.Options[i].Status = "disabling"
	c.settleOptions(s)
	return nil
}

func (c *call) settleOptions(s *metalServer) {
	c.after(metalOptionTurns, func(w *world) {
		if s, ok := w.MetalServers.get(s.ID); ok {
			s.optionsSettle()
			s.touch()
		}
	})
}
