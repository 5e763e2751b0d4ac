package charts

import "bastide/internal/sim/charts/standin"

// standIn packs the stand-in for a chart. It returns nil if there is none, or if the server is not a region's.
func (s *Server) standIn(host, name, version string) *archive {
	if s.Region == "" {
		return nil
	}
	text, err := standin.Chart(host, name, version)
	if err != nil || text == nil { // it is packed in memory, from files in the binary
		return nil
	}
	a := archive{name, version, text}
	s.packed.Store(digestOf(text), a)
	return &a
}

// standIns are those that clients asked for. A registry's client comes back with only a digest.
func (s *Server) standIns() []archive {
	var out []archive
	for _, a := range s.packed.Range {
		out = append(out, a.(archive))
	}
	return out
}

// standInFile is the stand-in for a manifest or for an archive of a repository, or nil.
func (s *Server) standInFile(host, path, file string) []byte {
	if s.Region == "" {
		return nil
	}
	if match := named.FindStringSubmatch(file); match != nil {
		if a := s.standIn(host, match[1], match[2]); a != nil {
			return a.text
		}
	}
	return standin.Manifest(host + "/" + path)
}
