package api

import (
	"errors"

	"bastide/internal/sim/hardware"
)

// eventAge makes the objects of a bucket older by params.for, if their keys begin with params.prefix.
const eventAge = "objects-age"

func (r *Region) ageObjects(e hardware.NodeEvent) error {
	by, err := eventDelay(e)
	if err != nil {
		return err
	}
	if r.store == nil {
		return errors.New("the region has no object storage")
	}
	prefix, _ := e.Params["prefix"].(string)
	return r.store.Age(e.Node, prefix, by)
}
