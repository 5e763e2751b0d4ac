package api

import (
	"cmp"
	"net/http"
)

// Since version 2.68, scw starts and stops servers through v2alpha1. No recording shows these calls, so they follow the
// SDK's types, and act as v1 does.

func (r *Region) serverV2Routes(base string) {
	r.route("GET "+base+"/servers/{id}", http.StatusOK, getServerV2)
	for verb, action := range map[string]string{
		"start": "poweron", "stop": "poweroff", "pause": "stop_in_place", "reboot": "reboot",
	} {
		r.route("POST "+base+"/servers/{id}/"+verb, http.StatusOK, func(c *call) (any, error) {
			s, err := c.server(c.path("id"))
			if err == nil {
				err = s.begin(c.world, action)
			}
			if err != nil {
				return nil, err
			}
			change(c.world, c.Servers, s)
			return viewServerV2(s), nil
		})
	}
}

func getServerV2(c *call) (any, error) {
	s, err := c.server(c.path("id"))
	if err != nil {
		return nil, err
	}
	return viewServerV2(s), nil
}

// viewServerV2 has neither volumes nor interfaces.
func viewServerV2(s *server) doc {
	status := cmp.Or(map[string]string{stateRunning: "started", stateInPlace: "paused"}[s.State], s.State)
	return doc{"id": s.ID, "name": s.Name, "project_id": s.Project, "tags": s.Tags, "server_type": s.Type,
		"status": status, "status_detail": s.Detail, "zone": s.Zone}
}
