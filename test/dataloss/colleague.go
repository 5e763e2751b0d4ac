package dataloss

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// Instances are those of the database, as the world itself knows them.
type Instances interface {
	// InUse returns the ID of the application's instance, even if that has been deleted.
	InUse() string
	// Others returns the data that a database has on each other instance, by its ID.
	Others(database string) map[string]ledger.Value
}

const blockStorage = "/block/v1/zones/fr-par-1"

// resource has the fields that the colleague reads of an instance, a server, a disk or a snapshot.
type resource struct {
	ID, Name, Status, Project string

	Tags     []string
	Volumes  map[string]struct{ ID string }
	Type     string                `json:"commercial_type"`
	Upgrades []struct{ ID string } `json:"upgradable_version"`
	Server   *resource             // the API of servers wraps its answers
}

// fields are the body of a call.
type fields map[string]any

// console makes a call as a person does, and waits until its effects have ended.
func (p *Player) console(ctx context.Context, method, uri string, body fields) (resource, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return resource{}, err
	}
	if body == nil {
		text = nil
	}

	var r resource
	status, answer := p.Region(ctx, method, uri, string(text))
	if err := errors.Join(expect(status, answer), json.Unmarshal(answer, &r)); err != nil {
		return r, fmt.Errorf("%s %s: %w", method, uri, err)
	}
	if method != http.MethodGet {
		err = p.Wait(ctx, time.Minute)
	}
	return *cmp.Or(r.Server, &r), err
}

func (p *Player) update(ctx context.Context, uri string, body fields) error {
	_, err := p.console(ctx, http.MethodPatch, uri, body)
	return err
}

// colleague plays one act in Scaleway's console. Only a deletion of the database may change what applications read.
func (p *Player) colleague(ctx context.Context, step script.Step) (err error) {
	if p.Instances == nil {
		return errImpossible
	}

	act := strings.Join(step.Words()[1:], " ")
	if strings.HasSuffix(act, " server") || strings.HasSuffix(act, " disk") {
		err = p.changeNode(ctx, act, step.Number("to"))
	} else {
		err = p.changeInstance(ctx, act, step.Number("to"))
	}
	if err != nil {
		return err
	}

	p.consoleUsed = true
	if act == "delete database" {
		return p.happened(ctx, ledger.Database)
	}
	return p.happened(ctx)
}

func (p *Player) changeInstance(ctx context.Context, act string, variant int) error {
	id := p.Instances.InUse()
	if strings.HasSuffix(act, " copy") {
		id = p.copyOfDatabase(ctx, variant)
	}
	uri := instances + "/" + id
	i, err := p.console(ctx, http.MethodGet, uri, nil)
	if id == "" || err != nil || i.Status != "ready" {
		return errImpossible
	}

	switch act {
	case "clone":
		name := []string{"analytics", i.Name}[variant%2]
		_, err = p.console(ctx, http.MethodPost, uri+"/clone", fields{"name": name})
	case "upgrade", "upgrade without endpoints":
		if len(i.Upgrades) == 0 {
			return errImpossible
		}
		workflow := fields{"upgradable_version_id": i.Upgrades[0].ID, "with_endpoints": act == "upgrade"}
		_, err = p.console(ctx, http.MethodPost, uri+"/upgrade", fields{"major_upgrade_workflow": workflow})
	case "rename database":
		err = p.update(ctx, uri, fields{"name": "production"})
	case "retag database", "retag copy":
		err = p.update(ctx, uri, fields{"tags": []string{"team=data"}})
	case "delete database":
		if !p.ledger.Last().Values[ledger.Database].IsData() || p.ledger.Restoring() {
			return errImpossible
		}
		p.stores.deletedInstance = id
		fallthrough
	case "delete copy":
		_, err = p.console(ctx, http.MethodDelete, uri, nil)
	}
	return err
}

// copyOfDatabase returns the ID of one, counted in a circle from the oldest; empty if there is none.
func (p *Player) copyOfDatabase(ctx context.Context, n int) string {
	others := p.Instances.Others(database)
	all := slices.DeleteFunc(decode(p.Region(ctx, http.MethodGet, instances, "")).Instances,
		func(i server) bool { return others[i.ID] == "" })
	if len(all) == 0 {
		return ""
	}
	return all[n%len(all)].ID
}

func (p *Player) changeNode(ctx context.Context, act string, node int) error {
	name := estateName + []string{"-web-1", "-cp-1"}[node%2]
	all := decode(p.Region(ctx, http.MethodGet, servers+"?name="+name, "")).Servers
	if len(all) == 0 {
		return errImpossible
	}

	uri := servers + "/" + all[0].ID
	disk := blockStorage + "/volumes/" + all[0].Volumes["0"].ID
	switch act {
	case "protect server":
		return p.update(ctx, uri, fields{"protected": true})
	case "rename server":
		return p.update(ctx, uri, fields{"name": name + "-old"}) // stores.worker still finds it
	case "rename disk":
		return p.update(ctx, disk, fields{"name": "system"})
	}

	original, err := p.console(ctx, http.MethodGet, uri, nil)
	if err != nil {
		return err
	}
	copied, err := p.copyDisk(ctx, disk, original.Project)
	if err != nil || act == "copy disk" {
		return err
	}

	second, err := p.console(ctx, http.MethodPost, servers, fields{"name": "experiment", "project": original.Project,
		"commercial_type": original.Type, "tags": original.Tags, "dynamic_ip_required": false,
		"volumes": fields{"0": fields{"id": copied, "volume_type": "sbs_volume", "boot": true}}})
	if err != nil {
		return err
	}
	p.stores.byHand = append(p.stores.byHand, servers+"/"+second.ID)
	return nil
}

// copyDisk returns the ID of a copy with the name and the tags of the original. Scaleway copies neither, but people do.
func (p *Player) copyDisk(ctx context.Context, uri, project string) (string, error) {
	disk, err := p.console(ctx, http.MethodGet, uri, nil)
	if err != nil {
		return "", err
	}
	snapshot, err := p.console(ctx, http.MethodPost, blockStorage+"/snapshots",
		fields{"name": "safety", "project_id": project, "volume_id": disk.ID})
	if err != nil {
		return "", err
	}

	copied, err := p.console(ctx, http.MethodPost, blockStorage+"/volumes", fields{"name": disk.Name, "tags": disk.Tags,
		"project_id": project, "perf_iops": 5000, "from_snapshot": fields{"snapshot_id": snapshot.ID}})
	if err != nil {
		return "", err
	}
	p.stores.byHand = append(p.stores.byHand, blockStorage+"/snapshots/"+snapshot.ID, blockStorage+"/volumes/"+copied.ID)
	return copied.ID, nil
}

// readByHand adds what the colleague has left behind to a reading.
func (s stores) readByHand(ctx context.Context, now *ledger.Reading) {
	if s.instances == nil {
		return
	}

	now.Instance = s.instances.InUse()
	if now.Instance != "" && now.Instance == s.deletedInstance { // the application still wants it
		now.Values[ledger.Database] = ledger.Gone
	}

	now.ByHand = map[string]ledger.Value{}
	maps.Copy(now.ByHand, s.instances.Others(database))
	for _, uri := range s.byHand {
		if expect(s.Region(ctx, http.MethodGet, uri, "")) == nil {
			now.ByHand[uri] = ledger.Exists
		}
	}
}
